internal import Glibc

/// The reason why an operation on a file failed. The caller adds the verb and the path.
package enum FileError: Error, Equatable {
    case system(Int32)
    case tooLarge
    case other(String)

    /// Returns the result of a system call, or throws `errno` if the result is negative.
    @discardableResult
    package static func check<Result: BinaryInteger>(_ result: Result) throws(FileError) -> Result {
        guard result >= 0 else { throw .system(errno) }
        return result
    }

    package var isMissing: Bool { self == .system(ENOENT) }

    /// Whether the same read may succeed later without a change to the file.
    package var isTransient: Bool {
        guard case .system(let code) = self else { return false }
        return [EMFILE, ENFILE, ENOMEM, EINTR, EAGAIN].contains(code)
    }
}

extension FileError: CustomStringConvertible {
    package var description: String {
        switch self {
        case .system(let code):
            let words = unsafe String(cString: strerror(code))
            return words.prefix(1).lowercased() + words.dropFirst()
        case .tooLarge: return "the file is too large"
        case .other(let reason): return reason
        }
    }
}
