internal import CUV
internal import Glibc

/// A terminal that exists only here: what a program does on it is seen on `stream`, and what is sent there
/// is typed. When this process ends, however it does, the program's line is hung up.
package final class Pseudoterminal {
    /// "/dev/pts/7"
    package let name: String
    package let stream: Stream
    /// Held open until `letGo`, so that the line is not dead before a program has it.
    private var far: Int32

    package init(on loop: Loop) throws(LoopFailure) {
        var near: Int32 = 0
        far = -1
        guard unsafe openpty(&near, &far, nil, nil, nil) == 0, let path = unsafe ttyname(far) else {
            throw LoopFailure(status: -errno, "create", "a terminal")
        }
        for end in [near, far] { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
        name = unsafe String(cString: path)
        stream = try Stream(adopting: near, .unix, on: loop, peer: "a terminal")
    }

    /// Programs on it are told (SIGWINCH).
    package func resize(columns: Int, rows: Int) {
        guard let descriptor = stream.descriptor else { return }
        var size = winsize()
        size.ws_col = UInt16(clamping: columns)
        size.ws_row = UInt16(clamping: rows)
        unsafe _ = ioctl(descriptor, UInt(TIOCSWINSZ), &size)
    }

    /// From now on it ends with the last program on it.
    package func letGo() {
        guard far >= 0 else { return }
        Glibc.close(far)
        far = -1
    }

    /// Hangs up.
    package func close() {
        letGo()
        stream.close()
    }

    deinit { letGo() }
}

/// A pipe with one end here and one for a program that somebody else starts.
package struct Pipe {
    package let stream: Stream
    /// The other end. Whoever has handed it on lets it go.
    package let far: Int32

    /// What the program writes is read here.
    package static func reading(on loop: Loop) throws(LoopFailure) -> Pipe {
        let ends = try ends()
        let stream = try Stream(adopting: ends.0, .unix, on: loop, peer: "a program")
        return Pipe(stream: stream, far: ends.1)
    }

    /// What is sent here the program reads.
    package static func writing(on loop: Loop) throws(LoopFailure) -> Pipe {
        let ends = try ends()
        let stream = try Stream(adopting: ends.1, .unix, on: loop, peer: "a program")
        return Pipe(stream: stream, far: ends.0)
    }

    private static func ends() throws(LoopFailure) -> (Int32, Int32) {
        var ends: [Int32] = [0, 0]
        guard unsafe pipe(&ends) == 0 else { throw LoopFailure(status: -errno, "create", "a pipe") }
        for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
        return (ends[0], ends[1])
    }

    /// They were handed on, or are not wanted.
    package static func letGo(_ descriptors: [Int32]) {
        for descriptor in descriptors { Glibc.close(descriptor) }
    }
}
