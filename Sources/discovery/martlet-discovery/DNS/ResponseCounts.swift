import DNS
import Prometheus

/// Counts the DNS responses that were sent, by response code.
struct ResponseCounts {
    private static let labels: [ResponseCode: String] = [
        .noError: "NOERROR", .malformed: "FORMERR", .failed: "SERVFAIL", .noSuchName: "NXDOMAIN",
        .notImplemented: "NOTIMP", .refused: "REFUSED", .badVersion: "BADVERS",
    ]
    private static let headerSize = 12
    /// The size of the OPT record that ends our responses to EDNS queries.
    private static let optSize = 11

    /// The index is the response code.
    private var counts = [Int](repeating: 0, count: Int(ResponseCode.badVersion.rawValue) + 1)

    /// Counts the response that begins at `start` and ends with `bytes`, if there is one.
    mutating func record(_ bytes: [UInt8], from start: Int = 0) {
        guard bytes.count - start >= ResponseCounts.headerSize else { return }
        let code = Int(bytes[start + 3] & 15)
        let isBadVersion = code == 0 && ResponseCounts.hasExtendedCode(bytes, start)
        counts[isBadVersion ? Int(ResponseCode.badVersion.rawValue) : code] += 1
    }

    /// BADVERS does not fit the header. Its only record is OPT, which holds the upper bits.
    private static func hasExtendedCode(_ bytes: [UInt8], _ start: Int) -> Bool {
        let opt = bytes.count - optSize
        return bytes[start + 7] == 0 && bytes[start + 9] == 0 && bytes[start + 11] == 1
            && opt >= start + headerSize && bytes[opt + 2] == UInt8(RecordType.opt.rawValue)
            && bytes[opt + 5] != 0
    }

    func collectMetrics(into page: inout Exposition) {
        page.family("martlet_dns_queries_total", .counter, "DNS queries, by response code.")
        var other = 0
        for (code, count) in counts.enumerated() {
            let known = ResponseCode(rawValue: UInt16(code))
            if let label = known.flatMap({ ResponseCounts.labels[$0] }) {
                page.sample(.init(count), ("rcode", label))
            } else {
                other += count
            }
        }
        page.sample(.init(other), ("rcode", "OTHER"))
    }
}
