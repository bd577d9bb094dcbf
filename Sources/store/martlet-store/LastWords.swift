import Base
import Disk
import Glibc
import Store

/// Handles fatal signals: saves the signal number and the flight recording, then raises the signal
/// again.
///
/// The handler is async-signal-safe (signal-safety(7)): it only reads memory allocated at startup
/// and writes to files opened at startup.
enum LastWords {
    /// Signals raised by a bug (a precondition or a library assertion) or by unreadable memory.
    static let signals = [SIGSEGV, SIGBUS, SIGILL, SIGTRAP, SIGABRT, SIGFPE]

    nonisolated(unsafe) private static var will: Will?
    /// The size of the alternate signal stack, needed because the main stack may have overflowed.
    private static let stackBytes = 256 << 10

    /// Preallocated buffers, files and paths for the handler.
    @safe private struct Will {
        let file: LifeFile
        let box: BlackBox
        let words: UnsafeMutablePointer<UInt8>
        let magic: [UInt8]
        let end: [UInt8]
        let from: UnsafeMutablePointer<CChar>
        let to: UnsafeMutablePointer<CChar>
        let frame: UnsafeMutablePointer<UInt32>
    }

    /// Call once, from the thread that should get the alternate signal stack.
    static func prepare(_ file: LifeFile, _ box: BlackBox) {
        let words = UnsafeMutablePointer<UInt8>.allocate(capacity: LifeFile.wordBytes * 65)
        for number in Int32(0)...64 {
            for (place, byte) in LifeFile.word(for: number).enumerated() {
                unsafe words[Int(number) * LifeFile.wordBytes + place] = byte
            }
        }
        unsafe will = unsafe Will(
            file: file, box: box, words: words, magic: Recording.magic, end: Recording.end,
            from: strdup(file.dyingPath), to: strdup(file.recordingPath),
            frame: .allocate(capacity: 2))
        var stack = unsafe stack_t(
            ss_sp: malloc(stackBytes), ss_flags: 0, ss_size: stackBytes)
        unsafe _ = sigaltstack(&stack, nil)
        var action = sigaction()
        unsafe action.__sigaction_handler.sa_handler = { LastWords.speak($0) }
        action.sa_flags = SA_ONSTACK
        for number in signals { unsafe _ = sigaction(number, &action, nil) }
    }

    /// The signal handler. A second fatal signal terminates the process immediately.
    private static func speak(_ number: Int32) {
        for number in signals { signal(number, SIG_DFL) }
        if let will = unsafe will {
            will.box.seal()
            let word = unsafe will.words + Int(number) * LifeFile.wordBytes
            unsafe _ = pwrite(will.file.descriptors.life, word, LifeFile.wordBytes, 0)
            if record(will) { unsafe _ = rename(will.from, will.to) }
        }
        raise(number)
    }

    /// Writes the flight recording; returns whether it is complete.
    private static func record(_ will: Will) -> Bool {
        let file = will.file.descriptors.recording
        var isWhole = write(will.magic.span, to: file)
        will.box.visit { piece in
            guard isWhole else { return }
            unsafe will.frame[0] = UInt32(piece.count)
            unsafe will.frame[1] = CRC32C.of(piece)
            isWhole =
                unsafe Glibc.write(file, will.frame, Recording.frameBytes) == Recording.frameBytes
                && write(piece, to: file)
        }
        return isWhole && write(will.end.span, to: file)
    }

    private static func write(_ bytes: Bytes, to file: Int32) -> Bool {
        unsafe bytes.withUnsafeBytes { bytes in
            var done = 0
            while done < bytes.count {
                let count = unsafe Glibc.write(file, bytes.baseAddress! + done, bytes.count - done)
                if count <= 0 { return false }
                done += count
            }
            return true
        }
    }
}

extension Ending {
    /// The message to log at the next startup, or nil if there is nothing to report.
    func words(in data: String) -> String? {
        switch self {
        case .unknown, .orderly: nil
        case .cut: "the previous run of this member did not shut down cleanly"
        case .signal(let number):
            "the previous run of this member crashed with signal \(number) "
                + "(\(Ending.name(of: number))). The flight recording is in "
                + "'\(data)/\(DataDirectory.lastRecording)'; inspect it with 'martlet-simulate "
                + "--recording FILE' and keep it for a bug report"
        }
    }

    private static func name(of number: Int32) -> String {
        switch number {
        case SIGSEGV: "segmentation fault"
        case SIGBUS: "bus error"
        case SIGABRT: "assertion failure"
        default: "precondition failure"
        }
    }
}
