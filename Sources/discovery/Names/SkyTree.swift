internal import DNS

/// SkyDNS's records by their names from the root down, as its clients keep them below `/skydns`.
package struct SkyTree: Equatable, Sendable {
    package struct Found: Equatable, Sendable {
        /// From the host up to the root.
        var name: DomainName
        package var record: SkyRecord
    }

    package typealias Entry = (path: String, record: SkyRecord)

    /// The result of reading a path from the store.
    package enum Reading: Equatable, Sendable {
        case directory
        /// A key, or nothing.
        case noDirectory
        case unavailable
    }

    private struct Branch: Equatable, Sendable {
        var record: SkyRecord?
        var below: [String: Branch] = [:]

        var isEmpty: Bool { record == nil && below.isEmpty }
    }

    private var root = Branch()

    package init() {}

    /// `path` is "/local/skydns/east/web". Without a record, all that is there or below it is gone.
    package mutating func set(_ path: String, _ record: SkyRecord?) {
        guard !path.isEmpty || record == nil else { return }
        update(path) { if record == nil { $0 = Branch() } else { $0.record = record } }
    }

    /// Takes a listing of `path`. Its hidden children stay, because a listing omits them.
    package mutating func replace(_ path: String, with entries: [Entry]) {
        update(path) { $0 = Branch(below: $0.below.filter { $0.key.hasPrefix("_") }) }
        for entry in entries { set(entry.path, entry.record) }
    }

    private mutating func update(_ path: String, _ change: (inout Branch) -> Void) {
        let labels = path.utf8.split(separator: UInt8(ascii: "/")).map(DomainName.label)
        if DomainName(labels).isSound { SkyTree.update(labels[...], in: &root, change) }
    }

    private static func update(
        _ path: ArraySlice<String>, in branch: inout Branch, _ change: (inout Branch) -> Void
    ) {
        guard let first = path.first else { return change(&branch) }
        update(path.dropFirst(), in: &branch.below[first, default: Branch()], change)
        if branch.below[first]!.isEmpty { branch.below[first] = nil }
    }

    /// What is at this name or below it, in the order of their names. `*` and `any` stand for any label.
    /// As in etcd's listings, a label that starts with '_' is found only by its name.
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
        let isAny = path.first.map(isWildcard) ?? true
        let labels =
            isAny ? branch.below.keys.filter { !$0.hasPrefix("_") }.sorted() : [path.first!]
        for label in labels {
            guard let next = branch.below[label] else { continue }
            find(path.dropFirst(), here + [label], next, &found)
        }
    }

    static func isWildcard(_ label: String) -> Bool { label == "*" || label == "any" }

    /// Whether a watch of `/skydns` misses the changes at this path.
    package static func isHidden(_ path: String) -> Bool {
        path.split(separator: "/").contains { $0.hasPrefix("_") }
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
