import Base
import Disk
import Glibc
import Store

/// What a program does that dies by its own doing: it leaves a word on how, and the recording of what led
/// to it, then dies as it would have.
///
/// Only what a signal handler may do is done when the time comes (signal-safety(7)): memory that was set
/// aside at the start is read, and written to files that were opened then.
enum LastWords {
    /// A bug (a precondition, an assertion of a library), or memory that could not be read.
    static let signals = [SIGSEGV, SIGBUS, SIGILL, SIGTRAP, SIGABRT, SIGFPE]

    nonisolated(unsafe) private static var will: Will?
    /// Enough for the handler, which runs beside a stack that may be full.
    private static let stackBytes = 256 << 10

    /// Prepared words and where they go.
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

    /// To be called once, by the thread whose stack is to be spared.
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

    /// A second failure ends it at once.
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

    /// Whether the recording is whole.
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
    /// What to tell at the start after it; nil when there is nothing to tell.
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
