import Glibc

/// Prints the replay command if the process crashes, for example on a failed precondition.
enum CrashReporter {
    nonisolated(unsafe) private static var message: UnsafeMutableBufferPointer<UInt8>?

    /// Sets the command to print.
    static func setReplayCommand(_ line: String) {
        let text = Array("replay: \(line)\n".utf8)
        let buffer = UnsafeMutableBufferPointer<UInt8>.allocate(capacity: text.count)
        _ = unsafe buffer.initialize(from: text)
        let old = unsafe message
        unsafe message = buffer
        unsafe old?.deallocate()
        guard unsafe old == nil else { return }
        for number in [SIGILL, SIGTRAP, SIGABRT, SIGSEGV] { installHandler(number) }
    }

    private static func installHandler(_ number: Int32) {
        signal(number) { number in
            if let words = unsafe CrashReporter.message {
                unsafe _ = write(2, words.baseAddress, words.count)
            }
            signal(number, SIG_DFL)
            raise(number)
        }
    }
}
