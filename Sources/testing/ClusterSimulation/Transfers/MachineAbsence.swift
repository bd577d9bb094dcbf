import Base
import ClusterModel
import Plans
import Records
import Simulation
import Wire

/// The ways in which a machine leaves its cluster, for a while or for good.
extension Node {
    enum Membership {
        /// → `revoked` when it is removed.
        case member
        /// The members refuse it. → `left` when it has learned why.
        case revoked
        /// It runs no scheduler and no unit. → `member` by a reset.
        case left
    }

    /// The store has the record of its present boot, and can be reached.
    var isRegistered: Bool {
        isConnected && daemon?.process.cluster == world.store.cluster
            && MachineRecord(stored: world.store[SystemKeys.machines + name.utf8])?.boot
                == record.boot
    }

    func lose(by fault: HandoverFault) {
        switch fault {
        case .kill: killDaemon()
        case .cut:
            world.note("partitioned: \(name)")
            isCutOff = true
        case .suspend: freeze()
        case .power, .slowReboot, .remove, .reset, .restore, .lateRestore: powerOff()
        }
    }

    func comeBack() {
        if exchange(&isCutOff, with: false) { world.note("\(name): connected again") }
        thaw()
        powerOn()
        startDaemon()
    }

    func shutDownForReboot() {
        let isHeard = isRegistered && world.store.unavailableSince == nil
        let announces = daemon?.agent.hasFollowers == true
        powerOff()
        guard isHeard else { return }
        rebootsIn = world.store.cluster
        guard announces, world.transfer?.plan.bug != .noRebootNotice else { return }
        let notice = VolumeTaskReports(rebooting: true)
        let put = Operation.put(SystemKeys.volumeReports + name.utf8, notice.encoded)
        world.commit([put])
        // A real notice follows the last report on one connection, but here that may still be under way.
        world.after(.seconds(1)) { [unowned self] in
            guard !hasPower, rebootsIn == world.store.cluster, world.store.unavailableSince == nil
            else { return }
            world.commit([put])
        }
    }

    // MARK: Removal and reset

    /// False while the command would fail.
    func remove() -> Bool {
        guard world.store.unavailableSince == nil,
            world.store[SystemKeys.machines + name.utf8] == nil
        else { return false }
        world.note("user: remove \(name)")
        membership = .revoked
        deleteRecords()
        return true
    }

    /// Its volumes, their ledger and its machine ID stay. Without the store, this is `reset --local`.
    func reset() {
        world.note("user: reset \(name)")
        powerOff()
        (notes, savedCluster, membership) = ([:], nil, .member)
        if world.store.unavailableSince == nil { deleteRecords() }
    }

    private func deleteRecords() {
        world.count(\.removals)
        let removal = MachineRemoval(
            of: name, world.store.view, onlyIfOffline: false, withProvisioning: false,
            identityKey: nil)
        world.commit(removal.writes.compactMap(\.operation))
    }

    /// A model of martlet-provision, which asks the members why they refuse the machine.
    func askAboutRemoval() {
        after(Limits.removalPoll) { [unowned self] in
            guard hasPower, membership == .revoked else { return }
            guard !isCutOff else { return askAboutRemoval() }
            world.note("\(name): learns of its removal")
            membership = .left
            killDaemon()
            for unit in systemd.units.keys.sorted() { systemd.stop(unit) }
        }
    }
}
