package import Catalog

/// The data that a template can read: keys with their values, the service catalog and the host.
package struct TemplateData: Equatable, Sendable {
    package struct Pair: Equatable, Sendable {
        package var name: [UInt8]
        package var value: [UInt8]

        package init(_ name: [UInt8], _ value: [UInt8]) {
            self.name = name
            self.value = value
        }
    }

    /// Keys that may exist, but that the client has no permission to read.
    package struct Unreadable: Equatable, Sendable {
        package var prefix: [UInt8]
        package var reason: String

        package init(prefix: [UInt8], reason: String) {
            self.prefix = prefix
            self.reason = reason
        }
    }

    /// Sorted by name.
    package private(set) var pairs: [Pair] = []
    package var catalog = Catalog()
    package var host = HostData()
    package var unreadable: [Unreadable] = []

    /// Of several pairs with one name, the last is kept.
    package init(_ unsorted: [Pair] = []) {
        for pair in unsorted.sorted(by: { $0.name.lexicographicallyPrecedes($1.name) }) {
            if pairs.last?.name == pair.name { pairs.removeLast() }
            pairs.append(pair)
        }
    }

    private func place(of name: [UInt8]) -> Int {
        pairs.firstPlace { !$0.name.lexicographicallyPrecedes(name) }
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
        let places = pairs(withPrefix: prefix).indices
        pairs.removeSubrange(places)
    }

    func pairs(withPrefix prefix: [UInt8]) -> ArraySlice<Pair> {
        pairs[place(of: prefix)...].prefix { $0.name.starts(with: prefix) }
    }
}
