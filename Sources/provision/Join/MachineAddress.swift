internal import Base

/// What a machine's settings and state imply about its address.
struct MachineAddress {
    let settings: JoinSettings
    let machine: MachineState

    /// A member has the address that its store is configured with, until it has moved.
    var current: String? {
        guard settings.role == .member else { return machine.chosenAddress }
        let recovered = machine.recovery.flatMap { $0.phase == .ready ? $0.address : nil }
        return machine.store?.address ?? recovered ?? machine.chosenAddress
    }

    /// Others may also call a member at its listed address, and an operator at its first.
    var certified: [String] {
        guard settings.role == .member else { return current.map { [$0] } ?? [] }
        let listed = settings.members.map(\.address).first(where: machine.addresses.contains)
        return [current, machine.chosenAddress, listed, machine.addresses.first, "127.0.0.1"]
            .compactMap { $0 }.withoutRepeats
    }

    /// The address that the other daemons have yet to be told.
    var unannounced: String? {
        guard let current, current != machine.announcedAddress, machine.addresses.contains(current)
        else { return nil }
        return current
    }

    /// The other daemons still use an earlier address.
    var hasChanged: Bool { machine.announcedAddress != nil && unannounced != nil }

    /// The new config of a member's store, if the member should move and nothing forbids it.
    var move: StoreConfig? {
        guard let store = machine.store, let destination, objection == nil else { return nil }
        return StoreConfig(store.stage, address: destination)
    }

    /// No other member could confirm that the new address works.
    var isOnlyMember: Bool { machine.storeMembers == current.map { [$0] } }

    /// Why a machine that has joined is not at the address that it should have.
    func failure(obstacle: String? = nil) -> String? {
        guard machine.cluster != nil else { return nil }
        guard let old = machine.store?.address, old != machine.chosenAddress else {
            return machine.chosenAddress == nil ? absence : nil
        }
        let state = machine.addresses.contains(old) ? "keeps" : "lacks"
        let reason = destination.map {
            "cannot move to \($0): \(objection ?? obstacle ?? "its daemons have just started")"
        }
        return "this member \(state) its address \(old); \(reason ?? absence)"
    }

    var absence: String {
        machine.addressSetting.map { "waiting for an address that matches martlet.address '\($0)'" }
            ?? "waiting for a network address"
    }

    private var destination: String? {
        machine.cluster == nil || machine.chosenAddress == current ? nil : machine.chosenAddress
    }

    private var objection: String? {
        guard let current, let destination else { return nil }
        if Join.wildcard(for: current) != Join.wildcard(for: destination) {
            return "a member cannot change between IPv4 and IPv6"
        }
        let isTaken = [current, destination].allSatisfy(machine.storeMembers.contains)
        return isTaken ? "another member has that address" : nil
    }
}

extension JoinSettings {
    /// The hosts of cluster.conf. A member's daemons prefer its own store. The listed members come
    /// last, because they may have moved.
    package func storeHosts(known: [String]) -> [String] {
        ((role == .member ? ["127.0.0.1"] : []) + known + members.map(\.address)).withoutRepeats
    }
}

extension MachineState {
    /// The members by which the address is chosen. An unlisted member's own address is left out, so
    /// that it follows its route to the others.
    package func memberAddresses(_ settings: JoinSettings) -> [String] {
        let others = (cluster ?? []).compactMap(Join.unicastAddress).filter {
            !addresses.contains($0) && $0 != store?.address
        }
        return (others + settings.members.map(\.address)).withoutRepeats
    }
}

extension MachineState {
    /// Whether a worker's new certificate shows that the member has seen it call from an address that
    /// it does not have.
    package func isBehindNAT(certified: [String]) -> Bool {
        certified.contains { !addresses.contains($0) }
    }

    /// A worker behind NAT can be called only through its tunnels.
    package mutating func useTunnel(at address: String) {
        addresses.append(address)
        chosenAddress = address
    }
}
