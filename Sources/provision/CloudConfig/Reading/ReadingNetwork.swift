internal import NetworkModel
internal import UnitFiles
internal import YAML

/// Reads `martlet.network` and `martlet.firewall`. They have a file of their own, which earlier
/// releases do not read.
extension Reader {
    mutating func readNetwork(
        _ martlet: [String: YAML], flannel: YAML?, into config: inout CloudConfig
    ) {
        let flanneld = config.units.first { $0.name == "flanneld.service" }
        config.network =
            martlet["network"].map { networkLines($0) } ?? flannelLines(flannel, flanneld)
        if let value = martlet["firewall"] { config.firewall = firewallLines(value, config) }
    }

    /// A feature is turned on by `true` or by its settings. Nil if it is off.
    private mutating func feature(_ value: YAML, _ name: String, keys: [String]) -> [String: YAML]?
    {
        if value.isMapping || value.items != nil { return section(value, name, keys: keys) }
        return flag(value, name) == true ? [:] : nil
    }

    private mutating func networkLines(_ value: YAML) -> [String] {
        guard let values = feature(value, "martlet.network", keys: ["range"]) else { return [] }
        let range = oneLine(values["range"], "range")
        if let range, AddressRange(clusterRange: range) == nil {
            error(
                value.line(of: "range"),
                "invalid range \(quoted(range)); use \(AddressRange.clusterRangeSyntax)")
        }
        return Reader.networkLines(range: range)
    }

    static func networkLines(range: String?) -> [String] {
        ["container-network = yes"] + (range.map { ["network-range = \($0)"] } ?? [])
    }

    /// flannel took its range from etcd, where a drop-in usually puts it.
    private mutating func flannelLines(_ section: YAML?, _ unit: CloudConfig.Unit?) -> [String]? {
        guard let line = section?.line ?? unit?.line, unit?.content == nil, unit?.isMasked != true,
            unit?.command != .stop
        else { return nil }
        note(line, "flannel's successor, the container network, is turned on")
        let words = (unit?.dropIns ?? []).flatMap { dropIn in
            dropIn.content.split { $0.isWhitespace || "\"'\\:{},".contains($0) }
        }
        let range = words.drop { $0 != "Network" }.dropFirst().first.map(String.init)
        guard let range, AddressRange(clusterRange: range) == nil else {
            return Reader.networkLines(range: range)
        }
        warning(
            unit?.line ?? line,
            "flannel's network \(quoted(range)) is ignored; use \(AddressRange.clusterRangeSyntax)")
        return Reader.networkLines(range: nil)
    }

    private mutating func firewallLines(_ value: YAML, _ config: CloudConfig) -> [String] {
        guard let values = feature(value, "martlet.firewall", keys: ["open"]) else { return [] }
        let items = values["open"].map { $0.items == nil ? [$0] : limitedList($0, "open") } ?? []
        let openings = items.compactMap { opening($0) }
        if config.cluster == nil, config.usesLegacyDaemons, openings.allSatisfy({ $0.ports != nil })
        {
            warning(
                value.line,
                "without 'martlet.cluster' the firewall lets no new machine join; add 'all from "
                    + "RANGE' to 'open', with the machines' network")
        }
        return ["firewall = yes"] + openings.map { "firewall-open = \($0)" }
    }

    private mutating func opening(_ item: YAML) -> FirewallOpening? {
        guard let text = oneLine(item, "an item of open") else { return nil }
        do throws(UnitFault) {
            return try FirewallOpening(text)
        } catch let fault {
            error(item.line, fault.message)
            return nil
        }
    }
}
