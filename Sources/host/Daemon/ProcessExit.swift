internal import Glibc

package enum ProcessExit {
    /// Flushes the C streams and ends the process at once.
    ///
    /// exit(3) is unsafe with worker threads: it runs the exit handlers and destructors of OpenSSL
    /// and libcurl, which free memory that a worker may still be using.
    package static func now(_ code: Int32) -> Never {
        fflush(nil)
        _exit(code)
    }
}
