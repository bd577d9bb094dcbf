internal import Base
internal import Wire

/// One option of an `[X-Service]` section. `all` is the only list of them: the parser, its error
/// messages and the man page are derived from it.
package struct ServiceOption: Sendable {
    /// Stores the value of an assignment; returns false if it is invalid, or throws the reason.
    typealias Setter =
        @Sendable (inout ServiceRegistration, _ key: String, _ value: String) throws -> Bool

    /// A name that ends in `*` matches every key with that prefix.
    let name: String
    let meaning: String
    let values: String
    /// Nil if the option is required.
    let defaultValue: String?
    let set: Setter

    private init(
        _ name: String, _ meaning: String, values: String, default defaultValue: String?,
        set: @escaping Setter
    ) {
        self.name = name
        self.meaning = meaning
        self.values = values
        self.defaultValue = defaultValue
        self.set = set
    }

    private static let nameSyntax =
        "up to \(Limits.name) letters, digits, '-' and '_', not starting or ending with '-'"
    private static let labelPrefix = "Meta."

    static let all: [ServiceOption] = [
        ServiceOption(
            "Name", "The service's name, as in the DNS name NAME.service.martlet.",
            values: nameSyntax,
            default: "the unit's name without its namespace, up to the first '@' or '.'"
        ) { $0.assign(ServiceRegistration.isName($2) ? $2 : nil, to: \.name) },
        ServiceOption(
            "Port",
            "The port that the service listens on. With 'auto', the scheduler allocates one and "
                + "passes it in $MARTLET_PORT, or in $MARTLET_PORT_ADMIN for [X-Service admin]. "
                + "With 'none', the name leads to all ports of a container on the container network.",
            values: "a port from 1 to 65535, or none", default: nil
        ) {
            $0.isPortless = $2 == "none"
            return $0.assign(
                $0.isPortless ? 0 : UInt16($2).flatMap { $0 > 0 ? $0 : nil }, to: \.port)
        },
        ServiceOption(
            "Protocol", "The transport protocol of the port.", values: "tcp or udp", default: "tcp"
        ) { $0.assign(["tcp": .tcp, "udp": .udp][$2.lowercased()], to: \.transport) },
        ServiceOption(
            "Address", "The address at which clients and the health check reach the instance.",
            values: "an IPv4 or IPv6 address", default: "the machine's address (--address)"
        ) { $0.assign(ServiceRegistration.isAddress($2) ? $2 : nil, to: \.address) },
        ServiceOption(
            "Tags",
            "Tags by which clients select instances, as in TAG.NAME.service.martlet. Each "
                + "assignment adds to the list, and an empty value resets it.",
            values: "up to \(Limits.tags) tags separated by spaces or commas, each \(nameSyntax)",
            default: "none"
        ) { $0.addTags($2) },
        ServiceOption(
            "Domain",
            "Domains at which the ingress serves the service over HTTPS. Options, such as "
                + "'redirect=example.com', apply to the domains of their line. Each assignment adds "
                + "to the list, and an empty value resets it.",
            values:
                "up to \(ServiceDomain.limit) of HOST or HOST/PATH, and options, separated by spaces",
            default: "none"
        ) {
            try $0.addDomains($2)
            return true
        },
        ServiceOption(
            "IngressPort",
            "Ports of the ingress machines that lead to the service, wherever it runs. With the "
                + "option 'proxy-protocol=yes', each connection begins with the client's address.",
            values: "ports from 1 to 65535, and options, separated by spaces", default: "none"
        ) {
            try $0.addIngressPorts($2)
            return true
        },
        ServiceOption(
            "Weight",
            "The instance's share of new connections, relative to the other instances. SRV records "
                + "carry it unchanged; routes treat weights above 1000 as 1000.",
            values: "an integer from 1 to 65535", default: "100"
        ) { $0.assign(number($2, 1...65_535), to: \.weight) },
        ServiceOption(
            "Priority",
            "The healthy instances with the lowest priority value receive all new connections.",
            values: "an integer from 0 to 65535", default: "0"
        ) { $0.assign(number($2, 0...65_535), to: \.priority) },
        ServiceOption(
            "Minimum",
            "A reboot for an update waits until this many instances on other machines are healthy.",
            values: "an integer from 0 to 65535", default: "1 if other machines have instances"
        ) { $0.assign(number($2, 0...65_535), to: \.minimum) },
        ServiceOption(
            "Zone",
            "The instance's zone, used by 'zone-first' routes and NAME.service.ZONE.martlet.",
            values: nameSyntax, default: "the machine's zone (--zone)"
        ) { $0.assign(ServiceRegistration.isName($2) ? $2 : nil, to: \.zone) },
        ServiceOption(
            "Check", "The health check.", values: Check.forms,
            default: "tcp, or none with Protocol=udp or Port=none"
        ) { $0.assign(Check($2), to: \.check) },
        ServiceOption(
            "CheckInterval",
            "The interval between health checks. With Check=ttl, how long a report stays valid.",
            values: "a duration from 100ms to 24h", default: "5s"
        ) {
            $0.assign(duration($2, atLeast: Limits.shortestInterval), to: \.probeSettings.interval)
        },
        ServiceOption(
            "Timeout", "The timeout of one health check.",
            values: "a duration from 1ms to 24h", default: "2s"
        ) { $0.assign(duration($2, atLeast: .milliseconds(1)), to: \.probeSettings.timeout) },
        ServiceOption(
            "Rise",
            "The number of consecutive successful checks after which a failing instance is "
                + "healthy. A starting instance needs only one.",
            values: "an integer from 1 to 100", default: "2"
        ) { $0.assign(number($2, 1...100).map { Int($0) }, to: \.probeSettings.rise) },
        ServiceOption(
            "Fall",
            "The number of consecutive failed checks after which a healthy instance is failing.",
            values: "an integer from 1 to 100", default: "3"
        ) { $0.assign(number($2, 1...100).map { Int($0) }, to: \.probeSettings.fall) },
        ServiceOption(
            "Drain",
            "How long to wait for connections to close before the unit is stopped. The wait ends "
                + "early when none are left, which cannot be detected for a unit in its own "
                + "network namespace.",
            values: "a duration from 0 to 24h", default: "10s"
        ) { $0.assign(duration($2, atLeast: .milliseconds(0)), to: \.drain) },
        ServiceOption(
            labelPrefix + "*",
            "A label with any name, visible in TXT records and templates. The label Route opens a "
                + "loopback route to the service on every machine, as in 'Meta.Route=127.7.7.7:80'.",
            values: "text of up to \(Limits.value) bytes, with a name after 'Meta.' and at most "
                + "\(Limits.labels) labels per service",
            default: "none"
        ) { $0.setLabel(String($1.dropFirst(labelPrefix.count)), $2) },
    ]

    /// One paragraph per option, for the man page.
    package static let manual: [(term: String, text: String)] = all.map { option in
        let last = option.defaultValue.map { "Default: \($0)." } ?? "Required."
        return ("\(option.name)=", "\(option.meaning) Takes \(option.values). \(last)")
    }

    fileprivate func matches(_ key: String) -> Bool {
        name.hasSuffix("*") ? key.hasPrefix(name.dropLast()) : key == name
    }

    private static func number(_ text: String, _ range: ClosedRange<UInt32>) -> UInt32? {
        UInt32(text).flatMap { range.contains($0) ? $0 : nil }
    }

    private static func duration(_ text: String, atLeast least: Instant.Span) -> Instant.Span? {
        Instant.Span(option: text).flatMap { $0 >= least && $0 <= Limits.longestTime ? $0 : nil }
    }
}

extension ServiceRegistration {
    /// Applies one assignment. Returns the error message if it is invalid.
    mutating func set(_ key: String, _ value: String) -> String? {
        guard value.utf8.count <= Limits.value else {
            return "the value is longer than \(Limits.value) bytes"
        }
        guard let option = ServiceOption.all.first(where: { $0.matches(key) }) else {
            let names = ServiceOption.all.map(\.name).joined(separator: ", ")
            return "unknown option '\(key)'; use one of \(names)"
        }
        do {
            if try option.set(&self, key, value) { return nil }
        } catch {
            return "\(error)"
        }
        return "invalid value '\(value)' for \(key)=; expected \(option.values)"
    }

    fileprivate mutating func assign<Value>(
        _ value: Value?, to property: WritableKeyPath<ServiceRegistration, Value>
    ) -> Bool {
        guard let value else { return false }
        self[keyPath: property] = value
        return true
    }

    fileprivate mutating func setLabel(_ name: String, _ value: String) -> Bool {
        labels.removeAll { $0.name == name }
        guard !name.isEmpty, labels.count < Limits.labels else { return false }
        labels.append(ServiceLabel(name: name, value: value))
        return true
    }

    fileprivate mutating func addTags(_ value: String) -> Bool {
        // As in systemd's list options, an empty value resets the list.
        guard !value.isEmpty else { return assign([], to: \.tags) }
        guard tags.count <= Limits.tags else { return false }
        let more = value.split { $0 == " " || $0 == "," }.map(String.init)
        tags += more.filter { !tags.contains($0) }
        return more.allSatisfy(ServiceRegistration.isName) && tags.count <= Limits.tags
    }
}
