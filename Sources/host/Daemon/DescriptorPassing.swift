internal import CLinux
internal import Glibc

/// Passes file descriptors and a message to another process over a unix socket (SCM_RIGHTS).
package enum DescriptorPassing {
    /// - Returns: whether the whole message was sent.
    package static func send(_ words: [UInt8], _ descriptors: [Int32], over socket: Int32) -> Bool {
        let count = unsafe martlet_hand_over(
            socket, words, words.count, descriptors, Int32(descriptors.count))
        return count == words.count
    }

    /// Receives a message, which is empty if the peer has closed. Nil if none is waiting.
    package static func receive(
        from socket: Int32, atMost limit: Int
    ) -> (words: [UInt8], descriptors: [Int32])? {
        var words = [UInt8](repeating: 0, count: limit)
        var descriptors = [Int32](repeating: -1, count: Limits.handedOver)
        var found = Int32(Limits.handedOver)
        let count = unsafe martlet_take_over(socket, &words, limit, &descriptors, &found)
        guard count != -Int64(EAGAIN), count != -Int64(EINTR) else { return nil }
        return (
            Array(words.prefix(max(0, Int(count)))), Array(descriptors.prefix(Int(max(0, found))))
        )
    }

    /// Closes a received descriptor that is not needed.
    package static func close(_ descriptor: Int32) { _ = Glibc.close(descriptor) }
}

/// A network namespace, such as a container's.
package struct Network: ~Copyable {
    private let descriptor: Int32
    /// A pidfd that becomes readable when the process exits; -1 if the namespace was given by path.
    package let processDescriptor: Int32

    package struct Fault: Error, Equatable, Sendable { package var message: String }

    /// - Parameter name: the id of a process in the namespace, or a path such as
    ///   `/run/netns/web`.
    package init(_ name: String) throws(Fault) {
        let process = Int32(name)
        let path = process.map { "/proc/\($0)/ns/net" } ?? name
        let life = process.map { martlet_process($0) } ?? -1
        unsafe descriptor = open(path, O_RDONLY | O_CLOEXEC)
        self.processDescriptor = life
        guard descriptor >= 0, process == nil || life >= 0 else {
            let reason = unsafe String(cString: strerror(errno))
            throw Fault(message: "cannot open the network namespace '\(name)': \(reason)")
        }
    }

    /// Moves this process into the namespace. Call it before starting other threads.
    package func enter() throws(Fault) {
        let status = martlet_enter_network(descriptor)
        guard status != 0 else { return }
        let advice = status == -EPERM ? "; CAP_SYS_ADMIN is required" : ""
        throw Fault(
            message:
                "cannot enter the network namespace: \(unsafe String(cString: strerror(-status)))\(advice)"
        )
    }

    deinit {
        close(descriptor)
        if processDescriptor >= 0 { close(processDescriptor) }
    }
}
