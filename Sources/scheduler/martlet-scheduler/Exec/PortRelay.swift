import CLinux
import Daemon
import Glibc

/// Connects standard input and output to a TCP port in a unit's network namespace.
enum PortRelay {
    private static let block = 64 << 10

    /// Returns the exit code, once the port's side has closed the connection.
    static func run(to word: String, of target: ExecTarget) -> Int32 {
        guard let port = UInt16(word), port > 0 else { return ExecTarget.fail("invalid port", 2) }
        guard
            let process = (try? target.container?.process())
                ?? (target.needsContainer ? nil : target.process)
        else { return ExecTarget.fail("the unit has no running container", 1) }
        guard
            let namespace = try? FileDescriptor(opening: "/proc/\(process)/ns/net", O_RDONLY),
            ExecTarget.isSame("net", process) || martlet_enter_network(namespace.raw) == 0
        else { return ExecTarget.printError("cannot enter the unit's network", 126) }
        // A server may listen on the loopback alone, or on its own address alone.
        let hosts = ["127.0.0.1", "::1"] + ThisMachine.addresses
        guard let socket = hosts.lazy.compactMap({ connection(to: $0, port) }).first else {
            return ExecTarget.fail("nothing listens on port \(port)", 1)
        }
        signal(SIGPIPE, SIG_IGN)
        var thread = pthread_t()
        let started = unsafe pthread_create(
            &thread, nil,
            { argument in
                let socket = Int32(Int(bitPattern: argument) - 1)
                _ = PortRelay.copy(from: 0, to: socket)
                shutdown(socket, Int32(SHUT_WR))
                return nil
            }, UnsafeMutableRawPointer(bitPattern: Int(socket) + 1))
        guard started == 0 else { return ExecTarget.fail("cannot start a thread", 126) }
        return copy(from: socket, to: 1).map { ExecTarget.fail("the connection broke: \($0)", 1) }
            ?? 0
    }

    private static func connection(to host: String, _ port: UInt16) -> Int32? {
        var hints = unsafe addrinfo()
        unsafe hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        unsafe hints.ai_flags = AI_NUMERICHOST
        var found: UnsafeMutablePointer<addrinfo>?
        guard unsafe getaddrinfo(host, "\(port)", &hints, &found) == 0,
            let info = unsafe found?.pointee
        else { return nil }
        defer { unsafe freeaddrinfo(found) }
        let descriptor = unsafe socket(info.ai_family, info.ai_socktype, 0)
        guard unsafe connect(descriptor, info.ai_addr, info.ai_addrlen) == 0 else {
            close(descriptor)
            return nil
        }
        var isOn: Int32 = 1
        unsafe setsockopt(descriptor, Int32(IPPROTO_TCP), TCP_NODELAY, &isOn, 4)
        return descriptor
    }

    /// Returns the error, unless the input has ended.
    private static func copy(from input: Int32, to output: Int32) -> FileError? {
        let (input, output) = (FileDescriptor(borrowing: input), FileDescriptor(borrowing: output))
        do throws(FileError) {
            while case let bytes = try input.read(limit: block), !bytes.isEmpty {
                try output.writeAll(bytes)
            }
            return nil
        } catch {
            return error
        }
    }
}
