/// The value of `Domain=` or `IngressPort=`: names, and options that apply to each of them.
///
///     Domain=shop.example.com/admin password=staff allow=10.0.0.0/8
package struct IngressWords {
    package let names: [String]
    /// Each "NAME=VALUE".
    package let options: [String]

    package init(_ value: String) {
        let words = value.split(whereSeparator: \.isWhitespace).map(String.init)
        names = words.filter { !$0.hasAny(of: "=") }
        options = words.filter { $0.hasAny(of: "=") }
    }
}

extension UnitFile.Setting {
    /// Whether it makes the ingress send clients to its section's port.
    var isIngressOption: Bool {
        isServiceOption && ["Domain", "IngressPort"].contains(key) && !value.isEmpty
    }
}

extension UnitFile {
    /// The secrets that must exist for the unit: its own, and those with its domains' passwords.
    package func neededSecrets(of name: UnitName) -> [String] {
        let passwords = settings.filter(\.isIngressOption)
            .flatMap { IngressWords(name.expand($0.value)).options }
            .compactMap { $0.after("password=") }
        return UnitSpec(self, of: name).secrets + passwords.map { String($0) }
    }
}
