internal import CLinux
internal import Glibc

/// Room inside the kernel for bytes that need not be seen.
struct Pipe {
    private let entry: Int32
    private let exit: Int32
    private(set) var held = 0

    /// Nil when there are no descriptors left.
    init?() {
        var ends: [Int32] = [-1, -1]
        guard unsafe martlet_pipe(&ends, Int32(Limits.pipe)) == 0 else { return nil }
        exit = ends[0]
        entry = ends[1]
    }

    /// How much came from `socket`; 0 at its end; a negative errno.
    mutating func fill(from socket: Int32) -> Int {
        let count = Int(martlet_splice(socket, entry, Limits.pipe))
        if count > 0 { held += count }
        return count
    }

    /// How much went to `socket`; a negative errno.
    mutating func drain(to socket: Int32) -> Int {
        let count = Int(martlet_splice(exit, socket, held))
        if count > 0 { held -= count }
        return count
    }

    func close() {
        _ = Glibc.close(entry)
        _ = Glibc.close(exit)
    }
}
