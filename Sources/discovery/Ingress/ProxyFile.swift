internal import Base

/// A map or a list that haproxy's configuration refers to. Its name has the hash of its content.
struct ProxyFile: Equatable {
    let name: String
    let text: String

    init(_ kind: String, _ lines: [String]) {
        text = lines.map { $0 + "\n" }.joined()
        name = "\(kind)-\(Hex.id(Hash64.of(Array(text.utf8))))"
    }

    var path: String { "\(ProxyConfig.filesFolder)/\(name)" }
}

/// A section of haproxy's configuration.
func section(_ title: String, _ lines: [String]) -> [String] {
    ["", title] + lines.map { "    " + $0 }
}
