internal import Base
internal import CloudConfig

/// A machine's network as its platform describes it. Cards that it does not mention use DHCP.
package struct NetworkSettings: Equatable, Sendable {
    /// The source and the file that they came from.
    var source = ""
    private(set) var links: [Link] = []
    /// For every link that has an address.
    var resolver = Resolver()
    var warnings: [Diagnostic] = []

    package var isEmpty: Bool { links.isEmpty }

    init() {}

    /// cloud-init's `network-config`, in version 1 or 2.
    init(cloudInit document: Field?) throws(Diagnostic) {
        guard let top = try (document?["network"] ?? document)?.mapping(), !top.entries.isEmpty,
            top["config"]?.text != "disabled"
        else { return }
        if try top.required("version").choice(["1", "2"]) == "1" {
            try readVersion1(top)
        } else {
            try readVersion2(top)
        }
    }

    mutating func add(_ link: Link, from field: Field) throws(Diagnostic) {
        guard links.count < Limits.links else {
            throw field.error("is beyond the limit of \(Limits.links) interfaces")
        }
        guard index(of: link.name) == nil else {
            throw field.error("defines \(quoted(link.name)) a second time")
        }
        var link = link
        let isNamed = link.kind != .card || link.match == Link.Match()
        guard !isNamed || NetworkSettings.isInterfaceName(link.name) else {
            throw field.error(
                "has the invalid name \(quoted(link.name)); use up to \(Limits.interfaceName) "
                    + "letters, digits, '-', '_' and '.'")
        }
        if isNamed { link.match = Link.Match(name: link.name) }
        links.append(link)
    }

    private static func isInterfaceName(_ name: String) -> Bool {
        name.utf8.count <= Limits.interfaceName && name.contains(where: \.isLetter)
            && Names.consists(name, ofAlphanumericsAnd: "-_.")
    }

    func index(of name: String) -> Int? { links.firstIndex { $0.name == name } }

    subscript(index: Int) -> Link {
        get { links[index] }
        _modify { yield &links[index] }
    }

    /// The bond or bridge of which `link` is a port.
    func master(of link: Link) -> Link? {
        links.first { $0.kind != .vlan && $0.lower.contains(link.name) }
    }

    /// An address without a netmask gets the length that cloud-init assumes.
    mutating func address(_ field: Field, mask: Field? = nil) throws(Diagnostic) -> IPPrefix {
        let prefix = try field.prefix(mask: mask)
        guard !prefix.address.isZero else { throw field.error("cannot be a machine's address") }
        guard mask == nil, field.text?.contains("/") == false,
            let usual = IPPrefix(prefix.address.text, mask: prefix.address.isIPv4 ? "24" : "64")
        else { return prefix }
        warnings.append(field.warning("has no prefix length; \(usual.text) is used"))
        return usual
    }

    mutating func warnOfKeys(in field: Field, beyond known: [String]) {
        for entry in field.entries
        where !known.contains(entry.key) && warnings.count < Limits.warnings {
            warnings.append(
                entry.warning("is ignored" + Suggestion.question(entry.key, among: known)))
        }
    }

    /// Checks how the links refer to one another.
    func validate() throws(Diagnostic) {
        var ports: Set<String> = []
        for link in links {
            let fault = { (text: String) in Diagnostic(.error, "\(quoted(link.name)) \(text)") }
            for name in link.lower {
                guard index(of: name) != nil else {
                    throw fault("uses \(quoted(name)), which is not defined")
                }
                guard link.kind == .vlan || ports.insert(name).inserted else {
                    throw fault("uses \(quoted(name)), which is already in a bond or a bridge")
                }
            }
            guard max(link.addresses.count, link.routes.count) <= Limits.items else {
                throw fault("has more than \(Limits.items) addresses or routes")
            }
        }
        try checkForCycles()
        guard links.isEmpty || links.contains(where: \.isAddressed) else {
            throw Diagnostic(.error, "no interface has an address or uses DHCP")
        }
    }

    private func checkForCycles() throws(Diagnostic) {
        var remaining = links
        while let first = remaining.first {
            let names = Set(remaining.map(\.name))
            remaining.removeAll { !$0.lower.contains(where: names.contains) }
            guard remaining.count < names.count else {
                throw Diagnostic(.error, "the interfaces below \(quoted(first.name)) form a loop")
            }
        }
    }
}
