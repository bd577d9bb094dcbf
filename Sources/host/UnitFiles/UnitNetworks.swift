/// The section `[X-Network]`: what a unit's containers reach while the cluster isolates networks.
package struct UnitNetworks: Equatable, Sendable {
    package static let section = "X-Network"
    static let nameSyntax =
        "1 to \(longestName) letters, digits, '_', '.' and '-', and begins with a letter or a digit"
    private static let longestName = 200
    private static let mostNames = 64

    /// In order, and never empty. Each is fit for the name of an nftables chain.
    package private(set) var names: [String]
    /// Its containers reach nothing outside of their networks.
    package private(set) var isInternal = false
    /// Its containers reach the machines' own ports, etcd's APIs and the routes.
    package private(set) var usesClusterAPIs: Bool

    /// Those of a unit without the section. Only an operator can run a unit without a namespace.
    package init(namespace: String) {
        let prefix = namespace.unicodeScalars.prefix(UnitNetworks.longestName).map {
            UnitNetworks.isAllowed($0) ? String($0) : "/"
        }
        names = [namespace.isEmpty ? "default" : prefix.joined() + "_default"]
        usesClusterAPIs = namespace.isEmpty
    }

    /// Nil if the file has no such section, and its namespace says it all. An invalid setting grants
    /// nothing. Only units of the kinds that CoreOS ran reach the cluster's APIs without asking.
    init?(_ file: UnitFile, of name: UnitName, _ faults: inout [UnitFault]) {
        let settings = file.settings.filter { $0.section == UnitNetworks.section }
        self.init(namespace: name.prefix.contains(":") ? String(name.namespace ?? "") : "")
        let mustAsk =
            usesClusterAPIs && Quadlet(file, of: name) != nil
            && !file.settings.contains { $0.section == "X-Fleet" }
        guard !settings.isEmpty || mustAsk else { return nil }
        if mustAsk { usesClusterAPIs = false }
        var named: Set<String> = []
        for setting in settings where faults.count < Limits.faults {
            do throws(UnitFault) {
                try set(setting, &named)
            } catch {
                faults.append(UnitFault(error.message, line: setting.line))
            }
        }
        if !named.isEmpty { names = named.sorted() }
    }

    private mutating func set(_ setting: UnitFile.Setting, _ named: inout Set<String>)
        throws(UnitFault)
    {
        switch setting.key {
        case "Network":
            for word in UnitSpec.splitList(setting.value) {
                guard UnitNetworks.isName(word) else {
                    throw UnitFault(
                        "invalid network '\(word)': a name has \(UnitNetworks.nameSyntax)")
                }
                guard named.count < UnitNetworks.mostNames || named.contains(word) else {
                    throw UnitFault("too many networks: the limit is \(UnitNetworks.mostNames)")
                }
                named.insert(word)
            }
        case "Internal": isInternal = try PolicyParser.boolean(setting.value)
        case "ClusterAPIs": usesClusterAPIs = try PolicyParser.boolean(setting.value)
        default: throw UnitSpec.unknownOption(setting, among: SchedulingOption.networkNames)
        }
    }

    package static func isName(_ text: String) -> Bool {
        (1...longestName).contains(text.utf8.count) && text.unicodeScalars.allSatisfy(isAllowed)
            && !"_.-".contains(text.prefix(1))
    }

    private static func isAllowed(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar {
        case "a"..."z", "A"..."Z", "0"..."9", "_", ".", "-": true
        default: false
        }
    }

    package func sharesOne(of others: [String]) -> Bool { names.contains(where: others.contains) }

    // MARK: The agent's file

    /// No line has a space. A default network is left to the reader, who knows the namespace.
    package var lines: [String] {
        names.filter(UnitNetworks.isName).map { "network=\($0)" } + (isInternal ? ["internal"] : [])
            + ["cluster-apis=\(usesClusterAPIs)"]
    }

    /// Takes `lines`, among any others.
    package init(lines: [String], namespace: String) {
        self.init(namespace: namespace)
        let named = lines.filter { $0.hasPrefix("network=") }.map {
            String($0.dropFirst("network=".count))
        }.filter(UnitNetworks.isName)
        if !named.isEmpty { names = Set(named).sorted() }
        isInternal = lines.contains("internal")
        if lines.contains("cluster-apis=\(!usesClusterAPIs)") { usesClusterAPIs.toggle() }
    }
}
