// Made by proto/generate from proto/ingress.proto. Do not edit.

package import Base
package import CProtobuf
package import StoreWire

package struct IngressHead: WireMessage {
    package var generation: UInt64
    /// The ingress machines, sorted. Empty while there is no domain.
    package var machines: [String]
    /// The machine that orders certificates. Empty while there is no domain.
    package var orderer: String
    /// The ports besides 80 and 443, sorted by name. The firewall opens them, and the kernel
    /// forwards UDP.
    package var ports: [IngressPort]
    /// The secrets that hold the domains' passwords, as "NAMESPACE:NAME" or "NAME"; sorted.
    package var secrets: [String]

    package init() { self.init(generation: 0) }

    package init(
        generation: UInt64 = 0,
        machines: [String] = [],
        orderer: String = "",
        ports: [IngressPort] = [],
        secrets: [String] = []
    ) {
        self.generation = generation
        self.machines = machines
        self.orderer = orderer
        self.ports = ports
        self.secrets = secrets
    }
}

extension IngressHead {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension IngressHead: @unsafe Packed {
    package static var name: StaticString { "IngressHead" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Ingress__IngressHead>) {
        unsafe martlet__ingress__ingress_head__init(raw)
    }

    package init(unpacking raw: Martlet__Ingress__IngressHead) {
        self.init()
        generation = unsafe raw.generation
        machines = unsafe Array(unpacking: raw.machines, raw.n_machines)
        orderer = unsafe String(unpacking: raw.orderer)
        ports = unsafe Array(unpacking: raw.ports, raw.n_ports)
        secrets = unsafe Array(unpacking: raw.secrets, raw.n_secrets)
    }

    package func pack(into raw: inout Martlet__Ingress__IngressHead, _ arena: MessageArena) {
        unsafe raw.generation = generation
        unsafe raw.n_machines = machines.count
        unsafe raw.machines = arena.copy(machines)
        unsafe raw.orderer = arena.copy(orderer)
        unsafe raw.n_ports = ports.count
        unsafe raw.ports = arena.copy(ports)
        unsafe raw.n_secrets = secrets.count
        unsafe raw.secrets = arena.copy(secrets)
    }
}

package struct IngressPort: WireMessage {
    /// Such as "2222/tcp" or "53/udp".
    package var name: String
    package var namespace: String
    package var targets: [IngressTarget]

    package init() { self.init(name: "") }

    package init(name: String = "", namespace: String = "", targets: [IngressTarget] = []) {
        self.name = name
        self.namespace = namespace
        self.targets = targets
    }
}

extension IngressPort {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension IngressPort: @unsafe Packed {
    package static var name: StaticString { "IngressPort" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Ingress__IngressPort>) {
        unsafe martlet__ingress__ingress_port__init(raw)
    }

    package init(unpacking raw: Martlet__Ingress__IngressPort) {
        self.init()
        name = unsafe String(unpacking: raw.name)
        namespace = unsafe String(unpacking: raw.namespace_)
        targets = unsafe Array(unpacking: raw.targets, raw.n_targets)
    }

    package func pack(into raw: inout Martlet__Ingress__IngressPort, _ arena: MessageArena) {
        unsafe raw.name = arena.copy(name)
        unsafe raw.namespace_ = arena.copy(namespace)
        unsafe raw.n_targets = targets.count
        unsafe raw.targets = arena.copy(targets)
    }
}

package struct IngressTarget: WireMessage {
    /// The service's name within the domain's namespace.
    package var service: String
    /// It chooses among the ports of a unit that registers the service more than once. 0 if
    /// unknown.
    package var port: UInt32

    package init() { self.init(service: "") }

    package init(service: String = "", port: UInt32 = 0) {
        self.service = service
        self.port = port
    }
}

extension IngressTarget {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension IngressTarget: @unsafe Packed {
    package static var name: StaticString { "IngressTarget" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Ingress__IngressTarget>) {
        unsafe martlet__ingress__ingress_target__init(raw)
    }

    package init(unpacking raw: Martlet__Ingress__IngressTarget) {
        self.init()
        service = unsafe String(unpacking: raw.service)
        port = unsafe raw.port
    }

    package func pack(into raw: inout Martlet__Ingress__IngressTarget, _ arena: MessageArena) {
        unsafe raw.service = arena.copy(service)
        unsafe raw.port = port
    }
}

package struct IngressRule: WireMessage {
    /// Such as "/api", without a trailing slash. Empty for the whole host.
    package var path: String
    /// The instances of all these share the requests.
    package var targets: [IngressTarget]
    /// Each "NAME=VALUE", as in Domain=; sorted.
    package var options: [String]
    /// A rule with a password or allowed addresses has its targets here, and one that cannot exist
    /// in
    /// `targets`. So a release that knows no options answers 503, and does not serve everybody.
    package var restrictedTargets: [IngressTarget]

    package init() { self.init(path: "") }

    package init(
        path: String = "",
        targets: [IngressTarget] = [],
        options: [String] = [],
        restrictedTargets: [IngressTarget] = []
    ) {
        self.path = path
        self.targets = targets
        self.options = options
        self.restrictedTargets = restrictedTargets
    }
}

extension IngressRule {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension IngressRule: @unsafe Packed {
    package static var name: StaticString { "IngressRule" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Ingress__IngressRule>) {
        unsafe martlet__ingress__ingress_rule__init(raw)
    }

    package init(unpacking raw: Martlet__Ingress__IngressRule) {
        self.init()
        path = unsafe String(unpacking: raw.path)
        targets = unsafe Array(unpacking: raw.targets, raw.n_targets)
        options = unsafe Array(unpacking: raw.options, raw.n_options)
        restrictedTargets = unsafe Array(
            unpacking: raw.restricted_targets, raw.n_restricted_targets)
    }

    package func pack(into raw: inout Martlet__Ingress__IngressRule, _ arena: MessageArena) {
        unsafe raw.path = arena.copy(path)
        unsafe raw.n_targets = targets.count
        unsafe raw.targets = arena.copy(targets)
        unsafe raw.n_options = options.count
        unsafe raw.options = arena.copy(options)
        unsafe raw.n_restricted_targets = restrictedTargets.count
        unsafe raw.restricted_targets = arena.copy(restrictedTargets)
    }
}

/// A unit names a host that belongs to another namespace, or that exceeds a limit.
package struct RefusedClaim: WireMessage {
    package var unit: String
    /// Human-readable.
    package var reason: String

    package init() { self.init(unit: "") }

    package init(unit: String = "", reason: String = "") {
        self.unit = unit
        self.reason = reason
    }
}

extension RefusedClaim {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension RefusedClaim: @unsafe Packed {
    package static var name: StaticString { "RefusedClaim" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Ingress__RefusedClaim>) {
        unsafe martlet__ingress__refused_claim__init(raw)
    }

    package init(unpacking raw: Martlet__Ingress__RefusedClaim) {
        self.init()
        unit = unsafe String(unpacking: raw.unit)
        reason = unsafe String(unpacking: raw.reason)
    }

    package func pack(into raw: inout Martlet__Ingress__RefusedClaim, _ arena: MessageArena) {
        unsafe raw.unit = arena.copy(unit)
        unsafe raw.reason = arena.copy(reason)
    }
}

package struct DomainRecord: WireMessage {
    /// Of the owner's units, or empty.
    package var namespace: String
    /// Sorted by path. Empty if all claims are refused.
    package var rules: [IngressRule]
    package var refused: [RefusedClaim]
    /// The generation of the head at the last change of the rules.
    package var generation: UInt64

    package init() { self.init(namespace: "") }

    package init(
        namespace: String = "",
        rules: [IngressRule] = [],
        refused: [RefusedClaim] = [],
        generation: UInt64 = 0
    ) {
        self.namespace = namespace
        self.rules = rules
        self.refused = refused
        self.generation = generation
    }
}

extension DomainRecord {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension DomainRecord: @unsafe Packed {
    package static var name: StaticString { "DomainRecord" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Ingress__DomainRecord>) {
        unsafe martlet__ingress__domain_record__init(raw)
    }

    package init(unpacking raw: Martlet__Ingress__DomainRecord) {
        self.init()
        namespace = unsafe String(unpacking: raw.namespace_)
        rules = unsafe Array(unpacking: raw.rules, raw.n_rules)
        refused = unsafe Array(unpacking: raw.refused, raw.n_refused)
        generation = unsafe raw.generation
    }

    package func pack(into raw: inout Martlet__Ingress__DomainRecord, _ arena: MessageArena) {
        unsafe raw.namespace_ = arena.copy(namespace)
        unsafe raw.n_rules = rules.count
        unsafe raw.rules = arena.copy(rules)
        unsafe raw.n_refused = refused.count
        unsafe raw.refused = arena.copy(refused)
        unsafe raw.generation = generation
    }
}

package struct IngressSettings: WireMessage {
    /// The URL of the ACME directory. Empty for Let's Encrypt, and "none" to order nothing.
    package var directory: String
    /// An email address, or empty.
    package var contact: String
    /// The CAs that the directory's own certificate is verified with, as PEM. Empty for the
    /// system's.
    package var directoryCa: String
    /// Requirements such as "role=edge", which an ingress machine meets all of.
    package var selector: [String]
    /// An IPv4 address, or empty.
    package var floatingAddress: String
    /// Addresses and ranges such as "10.0.0.0/8", whose forwarding headers and PROXY protocol
    /// count.
    package var trustedProxies: [String]
    /// A unit, and then the command in it that sets the records of DNS challenges. Empty for none.
    package var dnsHook: [String]
    /// The hosts in these zones use that hook, as all wildcards do. In lower case.
    package var dnsZones: [String]

    package init() { self.init(directory: "") }

    package init(
        directory: String = "",
        contact: String = "",
        directoryCa: String = "",
        selector: [String] = [],
        floatingAddress: String = "",
        trustedProxies: [String] = [],
        dnsHook: [String] = [],
        dnsZones: [String] = []
    ) {
        self.directory = directory
        self.contact = contact
        self.directoryCa = directoryCa
        self.selector = selector
        self.floatingAddress = floatingAddress
        self.trustedProxies = trustedProxies
        self.dnsHook = dnsHook
        self.dnsZones = dnsZones
    }
}

extension IngressSettings {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension IngressSettings: @unsafe Packed {
    package static var name: StaticString { "IngressSettings" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Ingress__IngressSettings>) {
        unsafe martlet__ingress__ingress_settings__init(raw)
    }

    package init(unpacking raw: Martlet__Ingress__IngressSettings) {
        self.init()
        directory = unsafe String(unpacking: raw.directory)
        contact = unsafe String(unpacking: raw.contact)
        directoryCa = unsafe String(unpacking: raw.directory_ca)
        selector = unsafe Array(unpacking: raw.selector, raw.n_selector)
        floatingAddress = unsafe String(unpacking: raw.floating_address)
        trustedProxies = unsafe Array(unpacking: raw.trusted_proxies, raw.n_trusted_proxies)
        dnsHook = unsafe Array(unpacking: raw.dns_hook, raw.n_dns_hook)
        dnsZones = unsafe Array(unpacking: raw.dns_zones, raw.n_dns_zones)
    }

    package func pack(into raw: inout Martlet__Ingress__IngressSettings, _ arena: MessageArena) {
        unsafe raw.directory = arena.copy(directory)
        unsafe raw.contact = arena.copy(contact)
        unsafe raw.directory_ca = arena.copy(directoryCa)
        unsafe raw.n_selector = selector.count
        unsafe raw.selector = arena.copy(selector)
        unsafe raw.floating_address = arena.copy(floatingAddress)
        unsafe raw.n_trusted_proxies = trustedProxies.count
        unsafe raw.trusted_proxies = arena.copy(trustedProxies)
        unsafe raw.n_dns_hook = dnsHook.count
        unsafe raw.dns_hook = arena.copy(dnsHook)
        unsafe raw.n_dns_zones = dnsZones.count
        unsafe raw.dns_zones = arena.copy(dnsZones)
    }
}

package struct AcmeAccount: WireMessage {
    /// Of the account's key (RFC 7638). It is public, and answers every HTTP-01 challenge.
    package var thumbprint: String
    /// Where, and with which contact, the key was last registered.
    package var directory: String
    package var contact: String

    package init() { self.init(thumbprint: "") }

    package init(thumbprint: String = "", directory: String = "", contact: String = "") {
        self.thumbprint = thumbprint
        self.directory = directory
        self.contact = contact
    }
}

extension AcmeAccount {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension AcmeAccount: @unsafe Packed {
    package static var name: StaticString { "AcmeAccount" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Ingress__AcmeAccount>) {
        unsafe martlet__ingress__acme_account__init(raw)
    }

    package init(unpacking raw: Martlet__Ingress__AcmeAccount) {
        self.init()
        thumbprint = unsafe String(unpacking: raw.thumbprint)
        directory = unsafe String(unpacking: raw.directory)
        contact = unsafe String(unpacking: raw.contact)
    }

    package func pack(into raw: inout Martlet__Ingress__AcmeAccount, _ arena: MessageArena) {
        unsafe raw.thumbprint = arena.copy(thumbprint)
        unsafe raw.directory = arena.copy(directory)
        unsafe raw.contact = arena.copy(contact)
    }
}

package struct DomainCertificate: WireMessage {
    /// The DNS names that it is valid for, in lower case.
    package var names: [String]
    /// The first 16 hexadecimal digits of the SHA-256 of the certificate.
    package var id: String
    package var notBefore: UInt64
    package var notAfter: UInt64
    /// Human-readable.
    package var issuer: String
    /// The directory that it was ordered from. Empty for an operator's own certificate.
    package var directory: String

    package init() { self.init(names: []) }

    package init(
        names: [String] = [],
        id: String = "",
        notBefore: UInt64 = 0,
        notAfter: UInt64 = 0,
        issuer: String = "",
        directory: String = ""
    ) {
        self.names = names
        self.id = id
        self.notBefore = notBefore
        self.notAfter = notAfter
        self.issuer = issuer
        self.directory = directory
    }
}

extension DomainCertificate {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension DomainCertificate: @unsafe Packed {
    package static var name: StaticString { "DomainCertificate" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Ingress__DomainCertificate>) {
        unsafe martlet__ingress__domain_certificate__init(raw)
    }

    package init(unpacking raw: Martlet__Ingress__DomainCertificate) {
        self.init()
        names = unsafe Array(unpacking: raw.names, raw.n_names)
        id = unsafe String(unpacking: raw.id)
        notBefore = unsafe raw.not_before
        notAfter = unsafe raw.not_after
        issuer = unsafe String(unpacking: raw.issuer)
        directory = unsafe String(unpacking: raw.directory)
    }

    package func pack(into raw: inout Martlet__Ingress__DomainCertificate, _ arena: MessageArena) {
        unsafe raw.n_names = names.count
        unsafe raw.names = arena.copy(names)
        unsafe raw.id = arena.copy(id)
        unsafe raw.not_before = notBefore
        unsafe raw.not_after = notAfter
        unsafe raw.issuer = arena.copy(issuer)
        unsafe raw.directory = arena.copy(directory)
    }
}

/// When the CA wants a certificate to be renewed (RFC 9773). It has a key of its own, because
/// earlier
/// releases compare a DomainCertificate and an OrderRecord with their own encoding of it.
package struct RenewalWindow: WireMessage {
    /// The id of the certificate. The window says nothing about any other.
    package var certificate: String
    package var start: UInt64
    package var end: UInt64

    package init() { self.init(certificate: "") }

    package init(certificate: String = "", start: UInt64 = 0, end: UInt64 = 0) {
        self.certificate = certificate
        self.start = start
        self.end = end
    }
}

extension RenewalWindow {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension RenewalWindow: @unsafe Packed {
    package static var name: StaticString { "RenewalWindow" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Ingress__RenewalWindow>) {
        unsafe martlet__ingress__renewal_window__init(raw)
    }

    package init(unpacking raw: Martlet__Ingress__RenewalWindow) {
        self.init()
        certificate = unsafe String(unpacking: raw.certificate)
        start = unsafe raw.start
        end = unsafe raw.end
    }

    package func pack(into raw: inout Martlet__Ingress__RenewalWindow, _ arena: MessageArena) {
        unsafe raw.certificate = arena.copy(certificate)
        unsafe raw.start = start
        unsafe raw.end = end
    }
}

package struct OrderAttempt: WireMessage {
    package var time: UInt64
    package var succeeded: Bool

    package init() { self.init(time: 0) }

    package init(time: UInt64 = 0, succeeded: Bool = false) {
        self.time = time
        self.succeeded = succeeded
    }
}

extension OrderAttempt {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension OrderAttempt: @unsafe Packed {
    package static var name: StaticString { "OrderAttempt" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Ingress__OrderAttempt>) {
        unsafe martlet__ingress__order_attempt__init(raw)
    }

    package init(unpacking raw: Martlet__Ingress__OrderAttempt) {
        self.init()
        time = unsafe raw.time
        succeeded = unsafe raw.succeeded != 0
    }

    package func pack(into raw: inout Martlet__Ingress__OrderAttempt, _ arena: MessageArena) {
        unsafe raw.time = time
        unsafe raw.succeeded = succeeded ? 1 : 0
    }
}

/// It is written before each order, as if that had failed, so a crash cannot exceed a rate limit.
package struct OrderRecord: WireMessage {
    /// The directory that the attempts went to.
    package var directory: String
    /// The recent ones, oldest first.
    package var attempts: [OrderAttempt]
    /// The number of failures since the last success.
    package var failures: UInt32
    /// The last of them; human-readable. Empty while an order runs.
    package var failure: String
    /// No order begins before this.
    package var nextAttempt: UInt64
    /// The machine on which an order runs, or empty.
    package var machine: String
    /// An operator has asked for a new certificate.
    package var isRequested: Bool

    package init() { self.init(directory: "") }

    package init(
        directory: String = "",
        attempts: [OrderAttempt] = [],
        failures: UInt32 = 0,
        failure: String = "",
        nextAttempt: UInt64 = 0,
        machine: String = "",
        isRequested: Bool = false
    ) {
        self.directory = directory
        self.attempts = attempts
        self.failures = failures
        self.failure = failure
        self.nextAttempt = nextAttempt
        self.machine = machine
        self.isRequested = isRequested
    }
}

extension OrderRecord {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension OrderRecord: @unsafe Packed {
    package static var name: StaticString { "OrderRecord" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Ingress__OrderRecord>) {
        unsafe martlet__ingress__order_record__init(raw)
    }

    package init(unpacking raw: Martlet__Ingress__OrderRecord) {
        self.init()
        directory = unsafe String(unpacking: raw.directory)
        attempts = unsafe Array(unpacking: raw.attempts, raw.n_attempts)
        failures = unsafe raw.failures
        failure = unsafe String(unpacking: raw.failure)
        nextAttempt = unsafe raw.next_attempt
        machine = unsafe String(unpacking: raw.machine)
        isRequested = unsafe raw.is_requested != 0
    }

    package func pack(into raw: inout Martlet__Ingress__OrderRecord, _ arena: MessageArena) {
        unsafe raw.directory = arena.copy(directory)
        unsafe raw.n_attempts = attempts.count
        unsafe raw.attempts = arena.copy(attempts)
        unsafe raw.failures = failures
        unsafe raw.failure = arena.copy(failure)
        unsafe raw.next_attempt = nextAttempt
        unsafe raw.machine = arena.copy(machine)
        unsafe raw.is_requested = isRequested ? 1 : 0
    }
}

package struct IngressStatus: WireMessage {
    /// haproxy runs, with the domains of this generation of the head.
    package var isServing: Bool
    package var generation: UInt64
    /// Why it does not serve the present state; human-readable.
    package var failure: String
    /// The account whose challenges it answers.
    package var thumbprint: String
    /// The ids of the certificates that it serves.
    package var certificates: [String]
    /// Each "HOST/PATH" for which it has no instance.
    package var unavailable: [String]
    /// Why it cannot order certificates, if it is the ordering machine; human-readable.
    package var orderFailure: String
    /// Why it cannot take the floating address; human-readable.
    package var floatingFailure: String
    /// What it does not serve although the rest works, and why.
    package var domainFailures: [DomainFailure]
    /// Each "HOST/PATH" whose instances mostly answer its requests with 5xx, or not at all; sorted.
    package var failing: [String]

    package init() { self.init(isServing: false) }

    package init(
        isServing: Bool = false,
        generation: UInt64 = 0,
        failure: String = "",
        thumbprint: String = "",
        certificates: [String] = [],
        unavailable: [String] = [],
        orderFailure: String = "",
        floatingFailure: String = "",
        domainFailures: [DomainFailure] = [],
        failing: [String] = []
    ) {
        self.isServing = isServing
        self.generation = generation
        self.failure = failure
        self.thumbprint = thumbprint
        self.certificates = certificates
        self.unavailable = unavailable
        self.orderFailure = orderFailure
        self.floatingFailure = floatingFailure
        self.domainFailures = domainFailures
        self.failing = failing
    }
}

extension IngressStatus {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension IngressStatus: @unsafe Packed {
    package static var name: StaticString { "IngressStatus" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Ingress__IngressStatus>) {
        unsafe martlet__ingress__ingress_status__init(raw)
    }

    package init(unpacking raw: Martlet__Ingress__IngressStatus) {
        self.init()
        isServing = unsafe raw.is_serving != 0
        generation = unsafe raw.generation
        failure = unsafe String(unpacking: raw.failure)
        thumbprint = unsafe String(unpacking: raw.thumbprint)
        certificates = unsafe Array(unpacking: raw.certificates, raw.n_certificates)
        unavailable = unsafe Array(unpacking: raw.unavailable, raw.n_unavailable)
        orderFailure = unsafe String(unpacking: raw.order_failure)
        floatingFailure = unsafe String(unpacking: raw.floating_failure)
        domainFailures = unsafe Array(unpacking: raw.domain_failures, raw.n_domain_failures)
        failing = unsafe Array(unpacking: raw.failing, raw.n_failing)
    }

    package func pack(into raw: inout Martlet__Ingress__IngressStatus, _ arena: MessageArena) {
        unsafe raw.is_serving = isServing ? 1 : 0
        unsafe raw.generation = generation
        unsafe raw.failure = arena.copy(failure)
        unsafe raw.thumbprint = arena.copy(thumbprint)
        unsafe raw.n_certificates = certificates.count
        unsafe raw.certificates = arena.copy(certificates)
        unsafe raw.n_unavailable = unavailable.count
        unsafe raw.unavailable = arena.copy(unavailable)
        unsafe raw.order_failure = arena.copy(orderFailure)
        unsafe raw.floating_failure = arena.copy(floatingFailure)
        unsafe raw.n_domain_failures = domainFailures.count
        unsafe raw.domain_failures = arena.copy(domainFailures)
        unsafe raw.n_failing = failing.count
        unsafe raw.failing = arena.copy(failing)
    }
}

package struct DomainFailure: WireMessage {
    /// "HOST/PATH", or a port such as "2222/tcp".
    package var domain: String
    /// Human-readable.
    package var reason: String

    package init() { self.init(domain: "") }

    package init(domain: String = "", reason: String = "") {
        self.domain = domain
        self.reason = reason
    }
}

extension DomainFailure {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension DomainFailure: @unsafe Packed {
    package static var name: StaticString { "DomainFailure" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Ingress__DomainFailure>) {
        unsafe martlet__ingress__domain_failure__init(raw)
    }

    package init(unpacking raw: Martlet__Ingress__DomainFailure) {
        self.init()
        domain = unsafe String(unpacking: raw.domain)
        reason = unsafe String(unpacking: raw.reason)
    }

    package func pack(into raw: inout Martlet__Ingress__DomainFailure, _ arena: MessageArena) {
        unsafe raw.domain = arena.copy(domain)
        unsafe raw.reason = arena.copy(reason)
    }
}
