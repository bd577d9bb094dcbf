internal import NetworkModel

/// Decides when this machine takes, keeps and gives up the floating address.
///
/// The machine whose name is in the store's key has it. The kernel removes the address by itself
/// unless it is renewed, sooner than the key's lease ends, so a machine that hangs loses it in time. A
/// holder that cannot reach the store keeps it for as long as no other machine answers ARP for it.
package struct FloatingAddress: Equatable, Sendable {
    /// The address, and the link on whose network it is.
    package struct Placement: Equatable, Sendable {
        package let address: String
        package let link: String

        /// A label has 15 bytes at most.
        package var label: String { link.prefix(11) + IngressHost.addressLabel }
    }

    package struct Unplaceable: Error, Equatable, Sendable {
        package let reason: String
    }

    package enum Event: Equatable, Sendable {
        /// Once a second. `wanted` is nil unless this machine serves and has a link for the address.
        case tick(wanted: Placement?, holder: String?)
        /// The answer to `claim`.
        case claimed(Outcome)
        /// The answer to `probe`.
        case probed(isTaken: Bool)
    }

    package enum Outcome: Equatable, Sendable { case granted, refused, unknown }

    package enum Effect: Equatable, Sendable {
        /// Renew the lease, and put the key on it unless another machine has it.
        case claim
        /// Revoke the lease.
        case resign
        case probe(Placement)
        /// Add the address, or renew its lifetime.
        case assign(Placement)
        case announce(Placement)
        case remove(Placement)
    }

    package static let leaseSeconds: Int64 = 6
    package static let lifetimeSeconds = 5

    private let machine: String
    private var wanted: Placement?
    package private(set) var held: Placement?
    private var isClaiming = false
    private var isProbing = false
    private var announcements = 0

    package init(machine: String) { self.machine = machine }

    package mutating func step(_ event: Event) -> [Effect] {
        switch event {
        case .tick(let placement, let holder):
            wanted = placement
            let isOthers = holder != nil && holder != machine
            if held != nil, held != wanted { return release() + [.resign] }
            // The store's answer decides, because `holder` may be out of date.
            guard wanted != nil, !isClaiming, !isOthers || held != nil else { return [] }
            isClaiming = true
            return [.claim]
        case .claimed(let outcome):
            isClaiming = false
            return claimed(outcome)
        case .probed(let isTaken):
            isProbing = false
            return isTaken ? release() : []
        }
    }

    private mutating func claimed(_ outcome: Outcome) -> [Effect] {
        switch outcome {
        case .refused: return release()
        case .unknown:
            guard let held else { return [] }
            defer { isProbing = true }
            return [.assign(held)] + (isProbing ? [] : [.probe(held)])
        case .granted:
            guard let wanted else { return [.resign] }
            if held == nil { announcements = Limits.announcements }
            held = wanted
            guard announcements > 0 else { return [.assign(wanted)] }
            announcements -= 1
            return [.assign(wanted), .announce(wanted)]
        }
    }

    private mutating func release() -> [Effect] { held.take().map { [.remove($0)] } ?? [] }

    /// `listing` is the output of `ip -o -4 address show`.
    package static func placement(of address: String, in listing: String) throws(Unplaceable)
        -> Placement
    {
        guard let wanted = IPv4Address(address) else {
            throw Unplaceable(reason: "it is not an IPv4 address")
        }
        var link: String?
        for line in listing.split(separator: "\n") {
            let words = line.split { $0 == " " || $0 == "\\" }
            guard words.count > 3,
                !words.contains(where: { $0.hasSuffix(IngressHost.addressLabel) })
            else { continue }
            let parts = words[3].split(separator: "/")
            guard parts.count == 2, let own = IPv4Address(parts[0]), let length = Int(parts[1]),
                (1...32).contains(length), !own.isLoopback, !words[1].hasPrefix("podman")
            else { continue }
            guard own != wanted else {
                throw Unplaceable(reason: "it is the machine's own address")
            }
            if AddressRange(own, prefixLength: length).contains(wanted) {
                link = link ?? String(words[1])
            }
        }
        guard let link else { throw Unplaceable(reason: "it is on none of the machine's networks") }
        return Placement(address: address, link: link)
    }
}
