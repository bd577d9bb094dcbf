import Daemon
import Glibc
import ReleaseBundle
import Wire

/// Why a request failed, for the operator. It follows "cannot install …: " or the like.
struct UpdateError: Error, CustomStringConvertible {
    var code: ErrorCode
    var description: String
    /// Another copy of the same bundle may be intact.
    var isDamagedBundle = false

    static func refused(_ error: BundleError) -> UpdateError {
        var refusal = refused(error.description)
        switch error {
        case .damagedSegment, .truncated, .trailingData, .badSignature, .badHeader, .notABundle:
            refusal.isDamagedBundle = true
        default: break
        }
        return refusal
    }

    static func refused(_ reason: some CustomStringConvertible) -> UpdateError {
        UpdateError(code: .invalidArgument, description: reason.description)
    }

    static func failed(_ reason: String) -> UpdateError {
        UpdateError(code: .internal, description: reason)
    }

    /// Of the system call that has just failed.
    static func system(_ verb: String, _ path: String) -> UpdateError {
        let reason = FileError.system(errno)
        return failed("cannot \(verb) '\(path)': \(reason)")
    }
}

extension Result {
    var failure: Failure? {
        guard case .failure(let error) = self else { return nil }
        return error
    }
}
