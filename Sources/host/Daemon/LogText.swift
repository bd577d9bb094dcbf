internal import Base

/// Prepares text for a log or a status line: control characters are escaped, and text beyond the
/// limit in bytes is cut off and marked.
enum LogText {
    static func line(_ text: String, limit: Int) -> String {
        escaped(text, limit, keepingLayout: false)
    }

    /// Keeps line feeds and tabs, for a field of the journal.
    static func field(_ text: String, limit: Int) -> String {
        escaped(text, limit, keepingLayout: true)
    }

    private static func escaped(_ text: String, _ limit: Int, keepingLayout: Bool) -> String {
        let bytes = Array(TerminalText.escape(text, keepingLayout: keepingLayout).utf8)
        guard bytes.count > limit else { return String(decoding: bytes, as: UTF8.self) }
        let end = bytes[...limit].lastIndex { !UTF8.isContinuation($0) } ?? 0
        return String(decoding: bytes[..<end], as: UTF8.self) + "…"
    }
}
