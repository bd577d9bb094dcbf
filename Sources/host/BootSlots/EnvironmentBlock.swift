/// The format of GRUB's `load_env` and `save_env`: a signature, then lines of `NAME=VALUE`.
/// None of our values has a backslash or a line break, which would need escapes.
struct EnvironmentBlock {
    static let signature = "# GRUB Environment Block\n"

    private let lines: [Substring]

    /// A text without the signature has no variables.
    init(_ text: String) {
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
        self.lines = text.hasPrefix(Self.signature) ? Array(lines.dropLast()) : []
    }

    subscript(name: String) -> String? {
        lines.last { $0.hasPrefix(name + "=") }.map { String($0.dropFirst(name.count + 1)) }
    }
}
