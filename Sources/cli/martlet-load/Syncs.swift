import Base
import EventLoop

/// How often members have made their logs durable, by their own metrics. Ours and etcd's have one name for it.
enum Syncs {
    private static let metric = "etcd_disk_wal_fsync_duration_seconds_count"
    private static let timeout = Instant.Span.seconds(10)

    static func count(at addresses: [Address]) throws(Failure) -> Int {
        var total = 0
        for address in addresses {
            let line = page(of: address).split(separator: 10).first { $0.starts(with: metric.utf8) }
            guard let word = line?.split(separator: 32).last,
                let count = Double(String(decoding: word, as: UTF8.self)).flatMap(
                    Int.init(exactly:))
            else {
                throw Failure(
                    description: "http://\(address)/metrics does not report '\(metric)'. "
                        + "Check that --metrics is a member's metrics address")
            }
            total += count
        }
        return total
    }

    /// As much as came. To HTTP/1.0 the answer comes in one piece, and ends with the connection.
    private static func page(of address: Address) -> [UInt8] {
        let loop = Loop()
        var (page, isOver) = ([UInt8](), false)
        _ = Connect.start(on: loop, to: address) { outcome in
            guard case .success(let stream) = outcome else {
                isOver = true
                return
            }
            stream.onRead = { bytes in
                page.append(bytes)
                return bytes.count
            }
            stream.onEnd = { _ in isOver = true }
            stream.send { $0 += "GET /metrics HTTP/1.0\r\nHost: \(address)\r\n\r\n".utf8 }
            stream.resumeReading()
        }
        _ = loop.run(for: timeout) { isOver }
        loop.stop()
        loop.run()
        return page
    }
}
