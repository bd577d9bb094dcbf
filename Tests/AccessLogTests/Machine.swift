import AccessLog
import Base
import Logs
import Wire

/// A line as haproxy sends it for the directives of `ProxyLine`.
struct Line {
    var status = 200
    var state = "--"
    var duration = 12
    var server = "10.1.0.2:80"
    var host = "shop.test"
    var route: String?
    var path = "/"

    var bytes: [UInt8] {
        let start = "\(status)\t\(state)\t\(duration)\t2\t51\t\(server)\t203.0.113.9\t10.0.0.9"
        return Array("\(start)\t\(route ?? host)\t-\t-\t{\(host)}\tGET\t\(path)\n".utf8)
    }

    /// That of a connection without a valid request.
    static func failure(
        _ status: Int, _ state: String, _ error: String = "Success", tls: String = "-",
        name: String = "shop.test"
    ) -> [UInt8] {
        Array(
            "\(status)\t\(state)\t0\t-1\t0\t-\t-\t10.0.0.9\t-\t\(error)\t\(tls)\t\(name)\t-\t-\n"
                .utf8)
    }
}

/// An ingress machine's cores, with files in memory. 'shop' and 'blog' have domains.
struct Machine {
    var recorder = RequestRecorder()
    var meter = TrafficMeter(after: nil)
    var now = Instant.zero + .seconds(1_800_000_000)
    private(set) var files: [String: [UInt8]] = [:]
    private var space = RequestSpace(sizes: [:])

    init() { serve() }

    mutating func serve(hasInstances: Bool = true, owner: String = "shop") {
        var directory = RequestDirectory(after: recorder.directory, at: now)
        for (host, path) in [("shop.test", ""), ("shop.test", "/api"), ("*.shop.test", "")] {
            directory.add(host: host, path: path, of: owner, hasInstances: hasInstances)
        }
        directory.add(host: "blog.test", path: "", of: "blog", hasInstances: true)
        if hasInstances {
            directory.add(unit: "\(owner):web@2.service", of: owner, address: "10.1.0.2", port: 80)
        }
        recorder.directory = directory
        meter.follow(directory)
    }

    mutating func receive(_ line: Line, times: Int = 1) {
        for _ in 0..<times { receive(line.bytes) }
    }

    mutating func receive(_ bytes: [UInt8]) { recorder.add(bytes[...], at: now) }

    mutating func tick(seconds: Int = 1) {
        for _ in 0..<seconds {
            now = now + .seconds(1)
            meter.add(
                recorder.takeTallies(), dropped: recorder.reportLosses(at: now).lines, at: now)
            for (owner, lines) in recorder.takeUnwritten() {
                let file = space.add(lines.count, of: owner, at: now.nanoseconds / 1_000).file
                files[file.name, default: []] += lines
            }
        }
    }

    /// The tail that a ticket gets.
    mutating func entries(
        of namespace: String? = nil, domain: String = "", tail: Int = 100, pattern: String = ""
    ) throws -> [JournalEntry] {
        tick()
        let request = JournalRequest(pattern: pattern, requests: RequestQuery(domain: domain))
        let filter = try RequestFilter(
            .requests(of: namespace), CallTicket(json: true, journal: request), on: "m1")
        var result = RequestTail(filter, count: tail)
        for own in RequestFile.byOwner(Array(files.keys), of: filter.namespace).values {
            for file in own.reversed() {
                guard try result.add(files[file.name] ?? [], of: file.owner) else { break }
            }
        }
        return result.entries
    }

    mutating func shown(
        to namespace: String? = nil, domain: String = "", tail: Int = 100, pattern: String = ""
    ) throws -> [String] {
        try entries(of: namespace, domain: domain, tail: tail, pattern: pattern).map {
            String(decoding: $0.message, as: UTF8.self)
        }
    }
}
