internal import Glibc

/// A socket for single messages to a path. Never waits.
package final class Datagram {
    private let descriptor: Int32
    private let path: String

    /// A path that starts with '@' is in the abstract namespace. Nil when it cannot be one.
    package init?(to path: String) {
        guard path.hasPrefix("/") || path.hasPrefix("@"), path.utf8.count > 1,
            path.utf8.count < MemoryLayout.size(ofValue: sockaddr_un().sun_path)
        else { return nil }
        let kind = Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue)
        descriptor = socket(AF_UNIX, kind, 0)
        self.path = path
        if descriptor < 0 { return nil }
    }

    deinit { close(descriptor) }

    package enum Outcome {
        case sent
        /// The receiver has no room now.
        case full
        case failed
    }

    package func send(_ bytes: [UInt8]) -> Outcome {
        let count = unsafe Datagram.withAddress(path) { address, size in
            unsafe sendto(
                descriptor, bytes, bytes.count, Int32(truncatingIfNeeded: Int(MSG_NOSIGNAL)),
                address, size)
        }
        if count == bytes.count { return .sent }
        return count < 0 && [EAGAIN, ENOBUFS, ENOMEM, EINTR].contains(errno) ? .full : .failed
    }

    /// Returns a descriptor that receives the messages to `path`. It replaces an earlier socket there.
    package static func listen(at path: String, mode: UInt32) throws(FileError) -> Int32 {
        guard let socket = Datagram(to: path) else { throw .other("cannot open a socket") }
        try SmallFile.remove(path)
        try FileError.check(unsafe withAddress(path) { unsafe bind(socket.descriptor, $0, $1) })
        try FileError.check(unsafe chmod(path, mode))
        defer { extendLifetime(socket) }
        return try FileError.check(fcntl(socket.descriptor, F_DUPFD_CLOEXEC, 3))
    }

    private static func withAddress<Result>(
        _ path: String, _ use: (UnsafePointer<sockaddr>, socklen_t) -> Result
    ) -> Result {
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        var name = Array(path.utf8)
        if name[0] == UInt8(ascii: "@") { name[0] = 0 }
        unsafe withUnsafeMutableBytes(of: &address.sun_path) { unsafe $0.copyBytes(from: name) }
        let size = socklen_t(MemoryLayout<sa_family_t>.size + name.count)
        return unsafe withUnsafePointer(to: &address) { pointer in
            unsafe use(UnsafeRawPointer(pointer).assumingMemoryBound(to: sockaddr.self), size)
        }
    }
}
