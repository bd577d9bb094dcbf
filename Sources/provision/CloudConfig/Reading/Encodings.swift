internal import Base
internal import CZlib

/// The encodings of `write_files` and of the user data.
package enum Encodings {
    package enum Failure: Error { case invalid, tooLarge }
    package enum Step { case base64, gzip }

    /// The steps that undo an `encoding`; nil for an unknown one.
    package static func steps(of encoding: String) -> [Step]? {
        switch encoding.lowercased() {
        case "", "text/plain": []
        case "b64", "base64": [.base64]
        case "gz", "gzip": [.gzip]
        case "gz+b64", "gz+base64", "gzip+b64", "gzip+base64": [.base64, .gzip]
        default: nil
        }
    }

    package static func decode(_ bytes: [UInt8], _ step: Step, limit: Int) throws(Failure)
        -> [UInt8]
    {
        switch step {
        case .base64:
            let digits = String(decoding: bytes.filter { $0 > 0x20 }, as: UTF8.self)
            guard let decoded = Base64.decode(digits) else { throw .invalid }
            return decoded
        case .gzip:
            let size = unsafe czlib_gunzip(bytes, UInt32(bytes.count), nil, max(0, limit))
            guard size >= 0 else { throw size == Int64(CZLIB_TOO_LARGE) ? .tooLarge : .invalid }
            var decoded = [UInt8](repeating: 0, count: Int(size))
            _ = unsafe czlib_gunzip(bytes, UInt32(bytes.count), &decoded, Int(size))
            return decoded
        }
    }
}
