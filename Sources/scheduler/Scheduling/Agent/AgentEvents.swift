package import Base
package import Placement
package import UnitFiles
package import Wire

extension Agent {
    package enum Event: Equatable, Sendable {
        case start(saved: [SavedUnit])
        case store(StoreEvent<Call>)
        /// Whether the saved assignments are from the store's present cluster; nil if no ID is saved.
        case savedCluster(isSame: Bool?)
        case bus(BusEvent)
        case file(FileOperation, FileResult)
        case image(ImageEvent)
        case health(String, Reconciler.Health)
        case network(isReady: Bool)
        /// These units were installed while the machine had another subnet, as in a recovery.
        case subnetChanged(units: [String])
        case load(Machine.Load)
        case volumes(VolumeInventory)
        case ledger(LedgerEvent)
        case machineHealth(MachineHealth)
        /// The machine has another address.
        case moved(address: String, listen: String)
        /// The addresses of the other machines that are online, or that last were.
        case peers([String])
        /// The outcome of `probePeers`.
        case peersProbed(isAnswered: Bool)
    }

    package enum Effect: Equatable, Sendable {
        case store(StoreEffect<Call>)
        /// Keeps a key in the store on this machine's lease; nil deletes it.
        case publish([UInt8], [UInt8]?)
        /// Nothing is published before this.
        case startPublishing
        /// Writes a published key again.
        case republish([UInt8])
        /// Answered by `savedCluster`.
        case readClusterID
        /// Saves the cluster's ID beside the assignments.
        case saveClusterID
        case bus(BusEffect)
        /// Performed before the next effect, and completed by `file`.
        case file(FileOperation)
        case image(ImageEffect)
        /// Starts or stops the health checks and the load samples of a unit.
        case monitor(String, isUp: Bool, HealthPolicy?)
        /// Lets the unit send to the network until this time; nil removes the limit. See `FenceGate`.
        case gate(String, until: Instant?)
        case admission(Admission)
        /// Finds out whether any of these machines answers; completed by `peersProbed`.
        case probePeers([String])
        case log(LogLine)
    }

    package enum Call: Hashable, Sendable {
        case readMachines, claimMachineID
        case renewFenceLease, grantFenceLease
        /// With the unit's name.
        case lock(String)
        case unlock(String)
        case readSecret(String)
        case pinImage(String)
        case readReport(String)
        case deleteReport(String)
        case deleteAssignment(String)
    }
}

package enum LedgerEvent: Equatable, Sendable {
    /// What an earlier process has saved. It comes right after `start`.
    case loaded(VolumeLedger)
    /// The ID of the store that the following events are from.
    case cluster(UInt64)
    /// It comes before the task's job begins, and again when that has succeeded.
    case task(VolumeTask, isDone: Bool)
    /// The leader has sent new ones. It comes before the tasks of the same list.
    case notes(VolumeNotes)
}

/// Whether this machine may register. The reasons are for `systemctl status`.
package enum Admission: Equatable, Sendable {
    case admitted
    /// Its machine ID is in use, possibly by its own previous boot.
    case waiting(String)
    case refused(String)

    package var isRefused: Bool { if case .refused = self { true } else { false } }

    package var reason: String? {
        switch self {
        case .admitted: nil
        case .waiting(let reason), .refused(let reason): reason
        }
    }
}

/// What an earlier agent process left of a unit.
package struct SavedUnit: Equatable, Sendable {
    package var name: String
    package var desired: Reconciler.DesiredUnit
    /// The unit file that was installed since the last boot.
    package var installed: String?
    /// Its start marker exists.
    package var wasStarted: Bool
    /// An earlier release ran it as a transient unit.
    package var wasTransient = false
    /// Its files were converted from those of an earlier release, and systemd has not read them.
    package var isUpgraded = false
    package var confinement: Confinement?

    package init(
        _ name: String, _ desired: Reconciler.DesiredUnit, installed: String?, wasStarted: Bool
    ) {
        self.name = name
        self.desired = desired
        self.installed = installed
        self.wasStarted = wasStarted
    }
}

package enum FileOperation: Equatable, Sendable {
    /// Its result lists the `[Install]` links whose names are in use.
    case install(String, text: String, Confinement?)
    case remove(String)
    /// Saves the assignment (nil deletes it), and deletes the unit's start marker.
    case save(String, Reconciler.DesiredUnit?, Confinement?)
    case markStarted(String)
    /// Its result lists the host's own unit with this name, if there is one.
    case findHostUnit(String)
    case writeSecret(String, of: String, [UInt8])
    /// Its result lists the secret if the unit has a copy of it.
    case findSecret(String, of: String)
    /// Its result lists the image that was saved for this version of the unit.
    case findImage(of: String, version: String)
    case saveImage(String, of: String, version: String)
    case saveLedger(VolumeLedger)
    /// Its result lists the descriptions of those that exist. The named unit's start waits for it.
    case findVolumes([UnitVolume], before: String?)
    /// Writes `FenceUnits.templates`. Its result lists those that have changed.
    case installFenceUnits
}

package enum FileResult: Equatable, Sendable {
    case done([String])
    case failed(String)
}

extension [Agent.Effect] {
    mutating func log(_ level: LogLine.Level, _ text: String) { append(.log(LogLine(level, text))) }
}
