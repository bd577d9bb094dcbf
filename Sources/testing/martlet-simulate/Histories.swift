import ArgumentParser
import Glibc
internal import Simulation

/// Histories that clients of real members recorded.
extension Simulate {
    func checkHistories() throws {
        var isWell = true
        for path in history {
            CrashReporter.setReplayCommand("martlet-simulate --history '\(path)'")
            let verdict: Recorded
            do throws(RecordedFault) {
                verdict = try Recorded.check(try text(of: path))
            } catch {
                print("cannot read '\(path)': \(error.text)")
                throw ExitCode(1)
            }
            print("'\(path)': \(verdict.text)")
            if verdict.violation != nil { isWell = false }
        }
        if !isWell { throw ExitCode(1) }
    }

    private func text(of path: String) throws(RecordedFault) -> [UInt8] {
        let file = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw RecordedFault(unsafe String(cString: strerror(errno))) }
        defer { close(file) }
        var bytes: [UInt8] = []
        var piece = [UInt8](repeating: 0, count: 1 << 20)
        while true {
            let count = unsafe read(file, &piece, piece.count)
            guard count >= 0 else { throw RecordedFault(unsafe String(cString: strerror(errno))) }
            if count == 0 { return bytes }
            bytes += piece[..<count]
            guard bytes.count <= Recorded.longest else {
                throw RecordedFault("the file is larger than \(Recorded.longest) bytes")
            }
        }
    }
}
