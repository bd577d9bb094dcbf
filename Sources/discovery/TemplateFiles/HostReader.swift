internal import Base
internal import CDNS
internal import DNS
internal import EventLoop
internal import Glibc
package import Templates

/// Reads what templates can know of this machine.
package enum HostReader {
    /// The environment and the current local time.
    package static func snapshot() -> HostData {
        var host = HostData()
        var entry = unsafe environ
        while let text = unsafe entry.pointee {
            let bytes = unsafe UnsafeRawBufferPointer(start: text, count: strlen(text)).map { $0 }
            if let equals = bytes.firstIndex(of: UInt8(ascii: "=")) {
                host.environment[Array(bytes[..<equals])] = Array(bytes[(equals + 1)...])
            }
            unsafe entry += 1
        }
        host.time = localTime(Loop.wallClock.nanoseconds)
        return host
    }

    private static func localTime(_ nanoseconds: UInt64) -> LocalTime {
        var (seconds, fields) = unsafe (time_t(nanoseconds / 1_000_000_000), tm())
        tzset()
        guard unsafe localtime_r(&seconds, &fields) != nil else {
            return LocalTime(nanoseconds: nanoseconds)
        }
        return unsafe LocalTime(
            nanoseconds: nanoseconds, offset: fields.tm_gmtoff,
            zone: String(cString: fields.tm_zone))
    }

    /// Blocks. As in confd, a name that cannot be resolved has no records.
    package static func answers(to queries: [HostData.Query]) -> [HostData.Query: HostData.Answer] {
        queries.reduce(into: [:]) { answers, query in
            switch query {
            case .addresses(let name): answers[query] = .addresses(addresses(of: name))
            case .services(let name): answers[query] = .services(services(of: name))
            case .fileExists(let path):
                answers[query] = .fileExists(System.exists(path) || errno != ENOENT)
            }
        }
    }

    private static func addresses(of name: String) -> [String] {
        var hints = unsafe addrinfo()
        unsafe hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var list: UnsafeMutablePointer<addrinfo>?
        guard unsafe getaddrinfo(name, nil, &hints, &list) == 0 else { return [] }
        defer { unsafe freeaddrinfo(list) }
        var found: Set<String> = []
        var next = unsafe list
        while let entry = unsafe next?.pointee {
            var host = [CChar](repeating: 0, count: Int(NI_MAXHOST))
            let status = unsafe getnameinfo(
                entry.ai_addr, entry.ai_addrlen, &host, socklen_t(NI_MAXHOST), nil, 0,
                NI_NUMERICHOST)
            let bytes = host.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }
            if status == 0 { found.insert(String(decoding: bytes, as: UTF8.self)) }
            unsafe next = entry.ai_next
        }
        return found.sorted()
    }

    private static func services(of name: String) -> [HostData.ServiceRecord] {
        var buffer = [UInt8](repeating: 0, count: DNS.Limits.message)
        let count = unsafe cdns_search(
            name, RecordType.srv.rawValue, &buffer, Int32(DNS.Limits.message))
        let message = Array(buffer.prefix(max(0, Int(count))))
        return (Response(reading: message.span)?.records ?? []).compactMap { record in
            guard case .service(let priority, let weight, let port, let target) = record.content
            else { return nil }
            return .init(target: "\(target)", port: port, priority: priority, weight: weight)
        }
    }
}
