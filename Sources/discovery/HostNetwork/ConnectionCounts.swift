internal import Balance
internal import Base
internal import NetworkModel
internal import Wire

/// Finds the services to which most connections fail, as routes do. The kernel counts the first packet
/// of each TCP connection to a service's address, and its answer.
package struct ConnectionCounts: Sendable {
    package static let set = "connections"
    static let declaration =
        "typeof ct original ip daddr . ct direction; flags dynamic; size 65535; counter;"
    static let statement = "update @\(set) { ct original ip daddr . ct direction }"

    private var failures = RouteFailures()
    package private(set) var unreachable: [String] = []

    /// No connection was made between the last two readings, and no service is failing.
    package private(set) var isIdle = false
    private var total: Int?

    package init() {}

    /// The counts should be read again soon.
    package var isSuspicious: Bool { failures.hasBadInterval }

    /// Takes the output of `nft --json list set`.
    package mutating func observe(_ text: String, _ records: NetworkRecords) {
        let objects = (try? JSON(parsing: Array(text.utf8)))?["nftables"]?.items ?? []
        var packets: [[String]: Int] = [:]
        for element in objects.flatMap({ $0["set"]?["elem"]?.items ?? [] }).compactMap({
            $0["elem"]
        }) {
            let key = element["val"]?["concat"]?.items?.compactMap(\.text) ?? []
            packets[key] = element["counter"]?["packets"]?.integer.map {
                Int(UInt32(truncatingIfNeeded: $0))
            }
        }
        let samples = records.plan.services.map { id, record in
            let (sent, answered) = (
                packets[[record.address, "original"]], packets[[record.address, "reply"]]
            )
            let sample = RouteFailures.Sample(
                service: id.description, connections: sent ?? 0,
                failures: (sent ?? 0) - (answered ?? 0))
            return (id.description, sample)
        }
        unreachable = failures.observe(Dictionary(samples) { first, _ in first })
        let sum = packets.values.reduce(0, +)
        isIdle = exchange(&total, with: sum) == sum && unreachable.isEmpty && !isSuspicious
    }
}
