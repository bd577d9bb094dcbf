internal import Base

/// The store's addresses, the CA, a certificate and its key in one word, for a CI system's secret variable.
package struct PackedCredential: Equatable {
    let store: String
    /// The three PEM texts, in the order of `keys`.
    private let parts: [String]

    package static let variable = "MARTLET_CREDENTIAL"
    private static let prefix = "martlet-credential1."
    private static let keys = ["ca", "certificate", "key"]
    /// These stand for the parts where a path is expected.
    static let names = (name("ca"), name("certificate"), name("key"))

    private static func name(_ key: String) -> String { "\(variable) (\(key))" }

    package init(store: String, ca: [UInt8], certificate: [UInt8], key: [UInt8]) {
        self.store = store
        parts = [ca, certificate, key].map { String(decoding: $0, as: UTF8.self) }
    }

    /// White space and quotes may have come with it from a terminal or a settings page.
    init(_ text: String) throws(CommandError) {
        let word = text.filter { !$0.isWhitespace && !"\"'\u{FEFF}".contains($0) }
        let bytes =
            word.hasPrefix(Self.prefix)
            ? Base64.decode(String(word.dropFirst(Self.prefix.count))) : nil
        let json = bytes.flatMap { try? JSON(parsing: $0) }
        parts = Self.keys.compactMap { json?[$0]?.text }
        guard let store = json?["store"]?.text, parts.count == Self.keys.count else {
            throw .usage(
                "\(Self.variable) is not the whole output of 'martlet cluster credential'; it may be cut short"
            )
        }
        self.store = store
    }

    package var text: String {
        let members = zip(["store"] + Self.keys, [store] + parts).map {
            JSON.Member($0, .string($1))
        }
        return Self.prefix + Base64.encode(Array(JSON.object(members).line.utf8))
    }

    /// Nil unless the path is one of `names`.
    func part(at path: String) -> [UInt8]? {
        Self.keys.firstIndex { Self.name($0) == path }.map { Array(parts[$0].utf8) }
    }
}
