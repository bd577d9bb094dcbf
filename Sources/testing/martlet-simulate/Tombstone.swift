import Glibc

/// Prints the replay command if the process crashes, for example on a failed precondition.
enum Tombstone {
    nonisolated(unsafe) private static var words: UnsafeMutableBufferPointer<UInt8>?

    /// Sets the command to print.
    static func prepare(_ line: String) {
        let text = Array("replay: \(line)\n".utf8)
        let buffer = UnsafeMutableBufferPointer<UInt8>.allocate(capacity: text.count)
        _ = unsafe buffer.initialize(from: text)
        let old = unsafe words
        unsafe words = buffer
        unsafe old?.deallocate()
        guard unsafe old == nil else { return }
        for number in [SIGILL, SIGTRAP, SIGABRT, SIGSEGV] { watch(number) }
    }

    private static func watch(_ number: Int32) {
        signal(number) { number in
            if let words = unsafe Tombstone.words {
                unsafe _ = write(2, words.baseAddress, words.count)
            }
            signal(number, SIG_DFL)
            raise(number)
        }
    }
}
