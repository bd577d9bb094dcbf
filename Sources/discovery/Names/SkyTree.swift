internal import Base
internal import DNS

/// What a client of SkyDNS has written about one name.
package struct SkyRecord: Equatable, Sendable {
    package var host = ""
    var port: UInt16 = 0
    var priority: UInt16 = 10
    var weight = 100
    var text = ""
    var isMail = false
    var timeToLive: UInt32 = 3600
    /// Labels to leave out of the name that stands for the address.
    var targetStrip = 0
    var group = ""

    /// From the JSON of SkyDNS 2; nil when it is none.
    package init?(_ json: [UInt8]) {
        guard let value = try? JSON(parsing: json), case .object = value else { return nil }
        func number(_ name: String) -> Int? {
            guard case .integer(let number)? = value[name], number != 0 else { return nil }
            return Int(clamping: number)
        }
        host = value["host"]?.text ?? ""
        text = value["text"]?.text ?? ""
        group = value["group"]?.text ?? ""
        isMail = value["mail"]?.isTrue == true
        port = UInt16(clamping: number("port") ?? 0)
        priority = UInt16(clamping: number("priority") ?? 10)
        weight = max(1, min(number("weight") ?? 100, 65_535))
        timeToLive = UInt32(clamping: number("ttl") ?? 3600)
        targetStrip = max(0, number("targetstrip") ?? 0)
    }
}

/// SkyDNS's records by their names from the root down, as its clients keep them below `/skydns`.
package struct SkyTree: Equatable, Sendable {
    package struct Found: Equatable, Sendable {
        /// From the host up to the root.
        var name: DomainName
        package var record: SkyRecord
    }

    private struct Branch: Equatable, Sendable {
        var record: SkyRecord?
        var below: [String: Branch] = [:]
    }

    private var root = Branch()

    package init() {}

    /// `path` is "/local/skydns/east/web". Without a record, all that is there or below it is gone.
    package mutating func set(_ path: String, _ record: SkyRecord?) {
        let labels = path.lowercased().split(separator: "/").map(String.init)
        guard DomainName(labels).isSound, !labels.isEmpty || record == nil else { return }
        SkyTree.set(labels[...], record, in: &root)
    }

    private static func set(
        _ path: ArraySlice<String>, _ record: SkyRecord?, in branch: inout Branch
    ) {
        guard let first = path.first else {
            branch = record == nil ? Branch() : Branch(record: record, below: branch.below)
            return
        }
        var next = branch.below[first] ?? Branch()
        set(path.dropFirst(), record, in: &next)
        branch.below[first] = next == Branch() ? nil : next
    }

    /// What is at this name or below it, in the order of their names. `*` and `any` stand for any label.
    package func find(_ path: [String]) -> [Found] {
        var found: [Found] = []
        SkyTree.find(path[...], [], root, &found)
        return found
    }

    private static func find(
        _ path: ArraySlice<String>, _ here: [String], _ branch: Branch, _ found: inout [Found]
    ) {
        guard found.count < Limits.records else { return }
        if path.isEmpty, let record = branch.record {
            found.append(Found(name: DomainName(here.reversed()), record: record))
        }
        let isAny = path.first.map { $0 == "*" || $0 == "any" } ?? true
        for label in isAny ? branch.below.keys.sorted() : [path.first!] {
            guard let next = branch.below[label] else { continue }
            find(path.dropFirst(), here + [label], next, &found)
        }
    }

    /// Of a name's records those of one group, as the shortest name says; without groups, all.
    static func oneGroup(_ found: [Found]) -> [Found] {
        let grouped = found.filter { !$0.record.group.isEmpty }
        guard let depth = grouped.map(\.name.labels.count).min() else { return found }
        let groups = Set(grouped.filter { $0.name.labels.count == depth }.map(\.record.group))
        // Those on one level who do not agree are all heard.
        guard groups.count == 1 else { return found }
        return found.filter { $0.record.group.isEmpty || groups.contains($0.record.group) }
    }
}
