internal import Base

/// Hashes of the secret values that deployments have replaced. An old `.env` outlasts the history,
/// so these are kept apart from it, in a secret of the project.
struct ReplacedSecrets: Equatable {
    fileprivate struct Entry: Hashable {
        let place: UInt64
        let digest: UInt64
    }

    /// No unit can name it.
    static let name = ".replaced"
    /// The values of one service's variable or secret, and those of a project.
    static let (depth, limit) = (10, 2_000)
    private static let header = Array("martlet-replaced-1:".utf8)

    /// The oldest comes first.
    private var entries: [Entry] = []

    /// Another format counts as empty.
    init(stored: [UInt8]?) {
        guard let stored, stored.starts(with: ReplacedSecrets.header) else { return }
        let digits = Array(stored.dropFirst(ReplacedSecrets.header.count))
        let numbers = stride(from: 16, through: digits.count, by: 16).map {
            UInt64(String(decoding: digits[($0 - 16)..<$0], as: UTF8.self), radix: 16) ?? 0
        }
        entries = stride(from: 1, to: numbers.count, by: 2).map {
            Entry(place: numbers[$0 - 1], digest: numbers[$0])
        }
    }

    var encoded: [UInt8] {
        ReplacedSecrets.header
            + entries.flatMap { Array((Hex.id($0.place) + Hex.id($0.digest)).utf8) }
    }

    /// At the limit, what changes most often gives way, so a version number pushes out no key.
    mutating func add(_ uses: [SecretUse]) {
        var (seen, counts) = (Set<Entry>(), [UInt64: Int]())
        var ranked: [(entry: Entry, rank: Int)] = []
        for entry in (entries + uses.map(\.entry)).reversed()
        where seen.insert(entry).inserted {
            counts[entry.place, default: 0] += 1
            ranked.append((entry, counts[entry.place] ?? 1))
        }
        let depth = (1...ReplacedSecrets.depth).last { depth in
            ranked.count(where: { $0.rank <= depth }) <= ReplacedSecrets.limit
        }
        entries = ranked.filter { $0.rank <= depth ?? 1 }.prefix(ReplacedSecrets.limit).reversed()
            .map(\.entry)
    }

    /// Those of `wanted` that bring back a replaced value. `others` are digests of values that are out of use.
    /// A service that only catches up with the value of another returns to nothing.
    func returning(_ wanted: [SecretUse], after present: [SecretUse], others: [UInt64])
        -> [SecretUse]
    {
        let (known, replaced, others) = (Set(entries), Set(entries.map(\.digest)), Set(others))
        let (now, places) = (Set(present.map(\.entry)), Set(present.map(\.place)))
        let (titles, inUse) = (Set(present.map(\.title)), Set(present.map(\.digest)))
        return wanted.filter { use in
            guard !now.contains(use.entry) else { return false }
            return inUse.contains(use.digest)
                ? places.contains(use.place) && known.contains(use.entry)
                : replaced.contains(use.digest)
                    || titles.contains(use.title) && others.contains(use.digest)
        }
    }

    /// Those `names` for which the service has had values from outside its Compose file.
    func formerSecrets(of service: String, among names: [String]) -> [String] {
        guard !entries.isEmpty else { return [] }
        let places = Set(entries.map(\.place))
        return names.filter {
            places.contains(
                SecretUse(service: service, title: SecretUse.title(ofVariable: $0), value: [])
                    .place)
        }
    }

    /// Those of `present` that get another value, also in a service that takes their place.
    static func replaced(_ present: [SecretUse], by wanted: [SecretUse]) -> [SecretUse] {
        let (next, nextPlaces) = (Set(wanted.map(\.entry)), Set(wanted.map(\.place)))
        let (places, staying) = (Set(present.map(\.place)), Set(wanted.map(\.digest)))
        let moved = Set(wanted.filter { !places.contains($0.place) }.map(\.title))
        return present.filter { use in
            nextPlaces.contains(use.place)
                ? !next.contains(use.entry)
                : moved.contains(use.title) && !staying.contains(use.digest)
        }
    }
}

extension SecretUse {
    fileprivate var entry: ReplacedSecrets.Entry { .init(place: place, digest: digest) }
}
