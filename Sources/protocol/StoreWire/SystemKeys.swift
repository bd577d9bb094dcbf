/// Martlet's own keys; see proto/catalog.proto. They sort before all user keys.
package enum SystemKeys {
    package static let first: UInt8 = 0
    /// The first key that a user may have.
    package static let users: [UInt8] = [1]
    package static let services = key("services/")
    package static let nodes = key("nodes/")
    /// Of the scheduler; see proto/scheduler.proto.
    package static let units = key("units/")
    package static let machines = key("machines/")
    package static let machineMarks = key("marks/")
    package static let assignments = key("work/")
    package static let reports = key("reports/")
    package static let pendingReasons = key("verdicts/")
    package static let unitLocks = key("claims/")
    package static let secrets = key("secrets/")
    /// Which key encrypts secrets; see ROTATION in proto/raft.proto.
    package static let keyRotation = key("keyring")
    package static let scheduler = key("scheduler")
    package static let reboots = key("reboots/")
    package static let volumes = key("volumes/")
    package static let rollouts = key("rollouts/")
    package static let confinements = key("confined/")
    package static let jobs = key("jobs/")
    /// See proto/volume.proto.
    package static let volumeRevision = key("volumes/+revision")
    package static let transfers = key("transfers/")
    package static let volumeTasks = key("transfers/tasks/")
    package static let volumeReports = key("transfers/reports/")
    /// See proto/project.proto.
    package static let projects = key("projects/")
    package static let history = key("history/")
    package static let historyUnits = key("history-units/")
    /// See proto/health.proto.
    package static let health = key("health/")
    package static let nameConflicts = key("health/conflicts/")
    package static let removedMachines = key("health/removed/")
    package static let founding = key("health/founding")
    package static let bans = key("health/bans/")
    package static let problems = key("health/problems/")
    package static let caRotation = key("health/ca-rotation")
    /// An empty value for each former member whose disk still has the CA's key.
    package static let exposedKeys = key("health/exposed-keys/")
    /// By user: when its newest credential ends, in decimal seconds since 1970.
    package static let credentialEnds = key("health/credentials/")
    package static let webhookStatus = key("health/webhook")
    package static let webhookURL = key("secrets/.webhook")
    package static let heartbeatStatus = key("health/heartbeat")
    package static let heartbeatURL = key("secrets/.webhook-heartbeat")
    package static let outages = key("health/outages/")
    package static let backupStatuses = key("health/backups/")
    package static let backupSeries = key("backups/series")
    package static let backupTarget = key("secrets/.backup-target")
    package static let backupPasswords = key("secrets/.backup-passwords")
    /// See proto/network.proto.
    package static let network = key("network/")
    package static let networkStatuses = key("network/machines/")
    package static let networkPlan = key("network/plan/")
    package static let networkHead = key("network/plan/head")
    package static let networkPeers = key("network/plan/peers/")
    package static let serviceRecords = key("network/plan/services/")
    package static let hostExposures = key("network/plan/hosts/")
    package static let isolation = key("network/plan/isolation")
    /// The operator has turned it off. Without either key, the projects below are isolated.
    package static let noIsolation = key("network/plan/isolation-off")
    package static let isolatedProjects = key("network/plan/isolated/")
    /// See proto/ingress.proto.
    package static let ingressHead = key("network/plan/ingress")
    package static let ingress = key("network/ingress/")
    package static let domains = key("network/ingress/domains/")
    package static let ingressPorts = key("network/ingress/ports/")
    package static let ingressSettings = key("network/ingress/settings")
    package static let acmeAccount = key("network/ingress/account")
    package static let certificateOrders = key("network/ingress/orders/")
    package static let renewalWindows = key("network/ingress/renewals/")
    package static let domainCertificates = key("network/ingress/certificates/")
    package static let floatingAddress = key("network/ingress/floating")
    package static let ingressStatuses = key("network/ingress-status/")
    package static let ingressKeys = key("secrets/.ingress/")
    package static let acmeAccountKey = key("secrets/.acme-account")
    /// See proto/image.proto.
    package static let pushedImages = key("pushed/")
    package static let imageNames = key("pushed/names/")
    package static let memberBlobs = key("pushed/members/")
    package static let workerBlobs = key("pushed/workers/")
    package static let imagePins = key("images/")
    /// Of martlet-update; see proto/update.proto.
    package static let updates = key("updates/")
    package static let updateRecords = key("updates/machines/")
    package static let releaseRollout = key("updates/rollout")
    package static let configRollout = key("updates/rollout-config")
    package static let rolloutText = key("secrets/.cloud-config")
    /// The `ClusterConfigs`, and their texts by `text_id`.
    package static let clusterConfigs = key("updates/cloud-configs")
    package static let clusterConfigTexts = key("secrets/.cloud-configs.")
    package static let rolloutLogs = key("health/rollout-logs/")
    /// See proto/patch.proto.
    package static let patchSettings = key("updates/patching")
    package static let patchRecord = key("updates/patches")
    package static let patchJob = key("updates/patch-job")
    /// Of martlet-provision; see proto/join.proto.
    package static let joinTokens = key("tokens/")
    package static let recovery = key("recovery")
    package static let trust = key("trust/cluster/")
    package static let authorities = key("trust/cluster/ca")
    package static let revocations = key("trust/cluster/revoked/")
    package static let trustReports = key("trust/machines/")
    package static let provisioning = key("provision/machines/")
    package static let changeRequests = key("provision/requests/")
    package static let changeReports = key("provision/reports/")
    package static let changeLock = key("provision/lock")
    package static let changeTexts = key("secrets/.cloud-config.")
    /// Tickets for logs and commands on machines; see proto/machine.proto.
    package static let tickets = key("calls/")

    /// A cluster is empty if it has nothing in these ranges and no v2 key. Martlet's own secrets begin
    /// with a dot, which sorts before the names of all others.
    package static let userData: [(from: [UInt8], to: [UInt8])] = [
        (units, end(of: units)), (users, [0]), (secrets + Array("/".utf8), end(of: secrets)),
    ]

    /// The key of a machine's report on a unit. The unit comes first, so that a namespace is one
    /// range.
    package static func report(of unit: String, by machine: String) -> [UInt8] {
        reports + Array("\(unit)/\(machine)".utf8)
    }

    package static func key(_ path: String) -> [UInt8] { [first] + Array(path.utf8) }

    package static func owns(_ key: [UInt8]) -> Bool { key.first == first }

    /// The range end for all keys with this prefix.
    package static func end(of prefix: [UInt8]) -> [UInt8] {
        var end = prefix
        while let last = end.popLast() {
            if last < .max { return end + [last + 1] }
        }
        return [0]
    }
}
