import Base
import Disk
import Glibc
import Store

/// Handles fatal signals: saves the signal number and the flight recording, then raises the signal
/// again.
///
/// The handler is async-signal-safe (signal-safety(7)): it only reads memory allocated at startup
/// and writes to files opened at startup.
enum CrashHandler {
    /// Signals raised by a bug (a precondition or a library assertion) or by unreadable memory.
    static let signals = [SIGSEGV, SIGBUS, SIGILL, SIGTRAP, SIGABRT, SIGFPE]

    /// Whether systemd watches this process.
    nonisolated(unsafe) static var hasWatchdog = false
    nonisolated(unsafe) private static var context: Context?
    /// The size of the alternate signal stack, needed because the main stack may have overflowed.
    private static let stackBytes = 256 << 10

    /// Preallocated buffers, files and paths for the handler.
    @safe private struct Context {
        let file: ExitStatusFile
        let box: CrashDumpBuffers
        let signalRecords: UnsafeMutablePointer<UInt8>
        let watchdogRecord: [UInt8]
        let magic: [UInt8]
        let end: [UInt8]
        let from: UnsafeMutablePointer<CChar>
        let to: UnsafeMutablePointer<CChar>
        let frame: UnsafeMutablePointer<UInt32>
    }

    /// Call once, from the thread that should get the alternate signal stack.
    static func install(_ file: ExitStatusFile, _ box: CrashDumpBuffers) {
        let words = UnsafeMutablePointer<UInt8>.allocate(capacity: ExitStatusFile.statusBytes * 65)
        for number in Int32(0)...64 {
            for (place, byte) in ExitStatusFile.status(for: number).enumerated() {
                unsafe words[Int(number) * ExitStatusFile.statusBytes + place] = byte
            }
        }
        unsafe context = unsafe Context(
            file: file, box: box, signalRecords: words,
            watchdogRecord: ExitStatusFile.watchdogStatus, magic: Recording.magic,
            end: Recording.end,
            from: strdup(file.partialRecordingPath), to: strdup(file.recordingPath),
            frame: .allocate(capacity: 2))
        var stack = unsafe stack_t(
            ss_sp: malloc(stackBytes), ss_flags: 0, ss_size: stackBytes)
        unsafe _ = sigaltstack(&stack, nil)
        var action = sigaction()
        unsafe action.__sigaction_handler.sa_sigaction = { number, info, _ in
            unsafe CrashHandler.handleSignal(number, from: info?.pointee._sifields._kill.si_pid)
        }
        action.sa_flags = SA_ONSTACK | SA_SIGINFO
        for number in signals { unsafe _ = sigaction(number, &action, nil) }
    }

    /// The signal handler. A second fatal signal terminates the process immediately.
    private static func handleSignal(_ number: Int32, from sender: pid_t?) {
        for number in signals { signal(number, SIG_DFL) }
        if let will = unsafe context {
            will.box.seal()
            let (life, count) = (will.file.descriptors.life, ExitStatusFile.statusBytes)
            // A failed assertion raises this signal in the process itself.
            if number == SIGABRT, unsafe hasWatchdog, sender == getppid() {
                unsafe _ = pwrite(life, will.watchdogRecord, count, 0)
            } else {
                unsafe _ = pwrite(life, will.signalRecords + Int(number) * count, count, 0)
            }
            if writeRecording(will) { unsafe _ = rename(will.from, will.to) }
        }
        raise(number)
    }

    /// Writes the flight recording; returns whether it is complete.
    private static func writeRecording(_ will: Context) -> Bool {
        let file = will.file.descriptors.recording
        var isWhole = write(will.magic.span, to: file)
        will.box.forEachBuffer { piece in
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

extension PreviousExit {
    /// The message to log at the next startup, or nil if there is nothing to report.
    func startupMessage(in data: String) -> String? {
        switch self {
        case .unknown, .clean: nil
        case .killed: "the previous run of this member did not shut down cleanly"
        case .watchdog:
            "systemd's watchdog ended the previous run of this member, which had not responded "
                + "within WatchdogSec=. Look for a lack of CPU or memory, or a disk that stalls; "
                + "otherwise keep '\(data)/\(DataDirectory.lastRecording)' for a bug report"
        case .signal(let number):
            "the previous run of this member crashed with signal \(number) "
                + "(\(PreviousExit.name(of: number))). The flight recording is in "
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
