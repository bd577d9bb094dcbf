package import Catalog
internal import Wire

/// The data that a template can read: keys with their values, and the service catalog.
package struct TemplateData: Equatable, Sendable {
    package struct Pair: Equatable, Sendable {
        package var name: [UInt8]
        package var value: [UInt8]

        package init(_ name: [UInt8], _ value: [UInt8]) {
            self.name = name
            self.value = value
        }
    }

    /// Sorted by name.
    package private(set) var pairs: [Pair] = []
    package var catalog = Catalog()

    package init() {}

    // MARK: Changing

    private func place(of name: [UInt8]) -> Int {
        var low = 0
        var high = pairs.count
        while low < high {
            let middle = (low + high) / 2
            if pairs[middle].name.lexicographicallyPrecedes(name) {
                low = middle + 1
            } else {
                high = middle
            }
        }
        return low
    }

    package subscript(name: [UInt8]) -> [UInt8]? {
        get {
            let place = place(of: name)
            return place < pairs.count && pairs[place].name == name ? pairs[place].value : nil
        }
        set {
            let place = place(of: name)
            if place < pairs.count, pairs[place].name == name { pairs.remove(at: place) }
            if let newValue { pairs.insert(Pair(name, newValue), at: place) }
        }
    }

    /// Removes all keys that start with `prefix`.
    package mutating func remove(prefix: [UInt8]) {
        let first = place(of: prefix)
        let end = pairs[first...].firstIndex { !$0.name.starts(with: prefix) } ?? pairs.count
        pairs.removeSubrange(first..<end)
    }

    // MARK: Looking up

    /// The pairs that match a glob pattern, in which `*` and `?` do not match '/'.
    func matches(_ pattern: [UInt8]) -> [Pair] {
        pairs.filter { TemplateData.matches($0.name[...], pattern[...]) }
    }

    static func matches(_ name: ArraySlice<UInt8>, _ pattern: ArraySlice<UInt8>) -> Bool {
        var name = name
        var pattern = pattern
        var retry: (name: ArraySlice<UInt8>, pattern: ArraySlice<UInt8>)?
        while true {
            if pattern.first == UInt8(ascii: "*") {
                pattern.removeFirst()
                retry = (name, pattern)
            } else if let byte = name.first, let wanted = pattern.first,
                byte == wanted || wanted == UInt8(ascii: "?") && byte != UInt8(ascii: "/")
            {
                name.removeFirst()
                pattern.removeFirst()
            } else if name.isEmpty, pattern.isEmpty {
                return true
            } else {
                // Backtrack: the last `*` matches one more byte.
                guard let last = retry, let byte = last.name.first, byte != UInt8(ascii: "/") else {
                    return false
                }
                name = last.name.dropFirst()
                pattern = last.pattern
                retry = (name, pattern)
            }
        }
    }

    /// The direct children of `path`; with `onlyFolders`, only those that have children.
    func children(of path: [UInt8], onlyFolders: Bool) -> [[UInt8]] {
        let slash = UInt8(ascii: "/")
        let folder = path.last == slash ? path : path + [slash]
        var names: [[UInt8]] = []
        var known: Set<[UInt8]> = []
        for pair in pairs[place(of: folder)...] {
            guard pair.name.starts(with: folder) else { break }
            let rest = pair.name.dropFirst(folder.count)
            let name = Array(rest.prefix { $0 != slash })
            guard !name.isEmpty, !onlyFolders || name.count < rest.count else { continue }
            if known.insert(name).inserted { names.append(name) }
        }
        return names
    }

    /// The service's routable instances; see `Service.routable`.
    func instances(of service: String) -> [Value] {
        catalog[service].routable.map { instance in
            .record(
                Record([
                    "Name": .string(instance.service), "Address": .string(instance.address),
                    "Port": .number(Int64(instance.port)), "Machine": .string(instance.machine),
                    "Unit": .string(instance.unit), "Zone": .string(instance.zone),
                    "Weight": .number(instance.weight == 0 ? 100 : Int64(instance.weight)),
                    "Tags": .list(instance.tags.map { .string($0) }),
                    "Meta": .record(
                        Record(
                            instance.labels.map { .init(name: $0.name, value: .string($0.value)) },
                            isOpen: true)),
                ]))
        }
    }
}
