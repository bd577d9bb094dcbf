internal import Base
internal import CloudConfig
internal import Daemon
internal import EventLoop

/// Waits at boot for the addresses that a cloud-config needs.
extension Provisioner {
    func awaitNetwork(
        _ reading: Reading, text: [UInt8], mode: Mode, _ notify: (BootEvent) -> Void
    ) throws(Diagnostic) {
        let config = reading.draft
        let isFirst = mode == .firstBoot
        let hasVariables = { reading.usedVariables.allSatisfy { self.variables.values[$0] != nil } }
        let hasMemberAddress = {
            !isFirst || !config.namesByAddress
                || config.cluster?.member(with: self.addresses) != nil
        }
        if !hasVariables() || !hasMemberAddress() {
            try applyEarly(config, text: text, mode: mode)
            wait(isFirst ? Limits.address : Limits.lease, for: "an address", notify) {
                hasVariables() && (hasMemberAddress() || hasIPv4Address)
            }
            guard hasMemberAddress() || !addresses.isEmpty else {
                throw Diagnostic(
                    .error,
                    "this machine has no address, so its name in 'members' is not known; repair the "
                        + "network and run 'systemctl restart \(Systemctl.bootService)'")
            }
            wait(
                Limits.memberAddress, for: "an address in 'members'", notify,
                until: hasMemberAddress)
        }
        // For /etc/environment, which units read without naming a variable, and for a name from DHCP.
        guard tree.exists("/run/systemd/netif/state"), !hasIPv4Address else { return }
        try applyEarly(config, text: text, mode: mode)
        wait(Limits.lease, for: "an IPv4 address", notify) { hasIPv4Address }
    }

    private var hasIPv4Address: Bool {
        Variables(addresses: addresses).values[.privateIPv4] != nil
    }

    /// The network files may be what provides the address, and the SSH keys let an operator in if
    /// it never comes. Files that use a variable wait for its value.
    private func applyEarly(_ config: CloudConfig, text: [UInt8], mode: Mode) throws(Diagnostic) {
        let machine = try addingFiles(of: config, to: facts())
        let plan = Plan(config, for: machine, naming: mode == .laterBoot ? .verify : .leave)
        guard !plan.diagnostics.contains(where: { $0.kind == .error }) else { return }
        let unresolved = Reading(text, variables: Variables(addresses: [])).draft
        let constant = Plan(unresolved, for: machine, naming: .leave).entries
        var writes: [Plan.Entry] = []
        for entry in plan.sshEntries + plan.entries.filter(\.isNetworkFile)
        where (mode == .firstBoot || entry.isVolatile) && constant.contains(entry) {
            if try tree.differs(entry) { writes.append(entry) }
        }
        try recordWrites(writes)
        try records.save(inventory)
        try write(writes)
        if writes.contains(where: \.isNetworkFile) { try perform(.reloadNetwork, waits: true) }
    }

    private func wait(
        _ limit: Instant.Span, for what: String, _ notify: (BootEvent) -> Void,
        until isDone: () -> Bool
    ) {
        if loop.poll(for: Limits.quietWait, until: isDone) { return }
        notify(.waiting("waiting up to \(limit.nanoseconds / 1_000_000_000) s for \(what)"))
        _ = loop.poll(for: limit, until: isDone)
    }
}

extension Loop {
    /// Evaluates `condition` at intervals until it holds or `limit` has passed; whether it held.
    func poll(for limit: Instant.Span, until condition: () -> Bool) -> Bool {
        let timer = Timer(on: self) { _ in }
        timer.start(every: Limits.poll)
        defer { timer.close() }
        return run(for: limit, until: condition)
    }
}
