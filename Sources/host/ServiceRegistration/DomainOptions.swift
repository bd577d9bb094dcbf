internal import Base
internal import UnitFiles

/// What the ingress does with the requests of one domain, or with the connections of one port.
///
/// Every value has been validated, and holds no character that means something to haproxy.
package struct DomainOptions: Hashable, Sendable {
    package enum Name: String, CaseIterable, Sendable {
        case redirect, password, allow, sticky, compress, hsts, timeout, tls
        case stripPrefix = "strip-prefix"
        case rateLimit = "rate-limit"
        case serviceProtocol = "protocol"
        case proxyProtocol = "proxy-protocol"

        package static let ofDomains = allCases.filter { $0 != .proxyProtocol }
        package static let ofPorts: [Name] = [.proxyProtocol, .allow, .timeout]
    }

    package enum ServiceProtocol: String, Sendable {
        case http, h2c, https
    }

    private var values: [Name: String] = [:]

    private static let year: UInt64 = 365 * 86_400

    package init() {}

    /// Each word is "NAME=VALUE". A later one replaces an earlier one, but `allow` adds to its list.
    package init(_ words: [String], among names: [Name]) throws(ServiceDomain.Invalid) {
        for word in words {
            let key = String(word.prefix { $0 != "=" })
            guard let name = Name(rawValue: key), names.contains(name) else {
                let known = names.map(\.rawValue).sorted().joined(separator: ", ")
                throw .init(description: "unknown option '\(key)'; use one of \(known)")
            }
            let given = String(word.dropFirst(key.count + 1))
            guard let value = name.canonical(given) else {
                throw .init(
                    description: "invalid value '\(given)' for '\(key)'; expected \(name.values)")
            }
            set(name, value)
        }
    }

    private mutating func set(_ name: Name, _ value: String) {
        values[name] = name == .allow ? (allowed + [value]).joined(separator: ",") : value
    }

    /// The form that `init` reads, sorted.
    package var words: [String] { values.map { "\($0.key.rawValue)=\($0.value)" }.sorted() }

    /// With those of `other` that it does not set itself.
    package func completed(by other: DomainOptions) -> DomainOptions {
        var all = self
        all.values.merge(other.values) { own, _ in own }
        return all
    }

    package func isOn(_ name: Name) -> Bool { values[name] == "yes" }

    package var redirect: String? { values[.redirect] }
    /// The name of a secret in the unit's namespace.
    package var password: String? { values[.password] }
    package var allowed: [String] { values[.allow]?.split(separator: ",").map(String.init) ?? [] }
    package var isRestricted: Bool { password != nil || !allowed.isEmpty }
    package var endsTLSInFront: Bool { values[.tls] == "external" }
    package var timeoutSeconds: UInt64? { values[.timeout].flatMap(DomainOptions.seconds) }

    package var serviceProtocol: ServiceProtocol {
        values[.serviceProtocol].flatMap(ServiceProtocol.init) ?? .http
    }

    package var hstsSeconds: UInt64? {
        isOn(.hsts) ? DomainOptions.year : values[.hsts].flatMap(DomainOptions.seconds)
    }

    package var rateLimit: (requests: UInt32, seconds: UInt64)? {
        values[.rateLimit].flatMap(DomainOptions.rate)
    }

    /// Nil unless it is a whole number of seconds.
    fileprivate static func seconds(_ text: String) -> UInt64? {
        Instant.Span(option: text).flatMap { span in
            let seconds = span.nanoseconds / 1_000_000_000
            return span == .seconds(seconds) ? seconds : nil
        }
    }

    fileprivate static func rate(_ text: String) -> (requests: UInt32, seconds: UInt64)? {
        let count = text.prefix { $0.isASCII && $0.isNumber }
        let periods: [Substring: UInt64] = ["/s": 1, "/m": 60, "/min": 60, "/h": 3_600]
        guard let requests = UInt32(count), (1...1_000_000).contains(requests),
            let period = periods[text.dropFirst(count.count)]
        else { return nil }
        return (requests, period)
    }
}

extension DomainOptions.Name {
    /// Nil if the text is no value of this option.
    fileprivate func canonical(_ text: String) -> String? {
        let lower = text.lowercased()
        let flag = ["yes": "yes", "true": "yes", "no": "no", "false": "no"][lower]
        let seconds = DomainOptions.seconds(lower)
        switch self {
        case .sticky, .compress, .stripPrefix, .proxyProtocol: return flag
        case .redirect:
            return (try? ServiceDomain(text)).flatMap { $0.isWildcard ? nil : $0.description }
        case .password: return SecretMount.isName(text) ? text : nil
        case .allow:
            let ranges = lower.split(separator: ",", omittingEmptySubsequences: false)
            return ranges.allSatisfy { AddressFamily(range: String($0)) != nil } ? lower : nil
        case .hsts: return flag ?? seconds.map { "\($0)" }
        case .timeout: return seconds.flatMap { (1...86_400).contains($0) ? "\($0)" : nil }
        case .rateLimit: return DomainOptions.rate(lower) == nil ? nil : lower
        case .serviceProtocol: return DomainOptions.ServiceProtocol(rawValue: lower)?.rawValue
        case .tls: return ["ingress", "external"].contains(lower) ? lower : nil
        }
    }

    fileprivate var values: String {
        switch self {
        case .sticky, .compress, .stripPrefix, .proxyProtocol: "yes or no"
        case .redirect: "HOST or HOST/PATH, without a scheme"
        case .password: "the name of a secret"
        case .allow: "addresses or ranges such as 10.0.0.0/8, separated by commas"
        case .hsts: "yes, no or a duration such as 30d"
        case .timeout: "a duration from 1s to 24h"
        case .rateLimit: "1 to 1000000 requests in a period, as in 10/s, 600/m or 1000/h"
        case .serviceProtocol: "http, h2c or https"
        case .tls: "ingress or external"
        }
    }
}
