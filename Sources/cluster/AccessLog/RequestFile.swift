internal import Base

/// One file of the access log. Each of its lines begins with a time in microseconds since 1970.
package struct RequestFile: Equatable, Sendable {
    /// Failed requests have files of their own, so that a flood of good ones does not push them out.
    struct Owners: Equatable {
        let served: String
        let failed: String

        /// The namespace is nil for the hosts that nobody has.
        init(namespace: String?) {
            let name = namespace.map(Owners.name) ?? "unknown"
            (served, failed) = ("served-\(name)", "failed-\(name)")
        }

        private static func name(of namespace: String) -> String {
            guard !namespace.isEmpty else { return "plain" }
            let isPlain =
                namespace.utf8.count <= 200
                && namespace.allSatisfy {
                    $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0))
                }
            return isPlain ? "of-\(namespace)" : Hex.id(Hash64.of(Array(namespace.utf8)))
        }
    }

    /// The owner of the lines that say when others were lost. Every reader gets them.
    package static let notices = "notices"

    package let owner: String
    /// When it was begun. It orders the files of one owner, also if the clock was set back.
    package let start: UInt64

    init(owner: String, start: UInt64) { (self.owner, self.start) = (owner, start) }

    init?(name: String) {
        let parts = name.dropLast(4).split(separator: "@")
        guard parts.count == 2, let start = ProxyLine.number(ArraySlice(parts[1].utf8)) else {
            return nil
        }
        self.init(owner: String(parts[0]), start: start)
        guard self.name == name else { return nil }
    }

    package var name: String { "\(owner)@\(start).log" }

    /// The files of each owner that the reader of a namespace may see, oldest first. Nil stands for all.
    package static func byOwner(_ names: [String], of namespace: String?) -> [String: [RequestFile]]
    {
        let own = namespace.map(Owners.init).map { [$0.served, $0.failed, notices] }
        let files = names.compactMap(RequestFile.init).filter { own?.contains($0.owner) != false }
        return Dictionary(grouping: files.sorted { $0.start < $1.start }, by: \.owner)
    }

    /// A line's time, and what follows it.
    package static func split(_ line: ArraySlice<UInt8>) -> (time: UInt64, rest: ArraySlice<UInt8>)?
    {
        let digits = line.prefix { $0 != 0x09 }
        return ProxyLine.number(digits).map { ($0, line.dropFirst(digits.count + 1)) }
    }
}
