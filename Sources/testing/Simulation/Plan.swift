import Base
import Raft
import Store

/// What kind of world a seed makes: how many, how fast, and how badly things go. Each seed draws which
/// faults there are and at which rates; one in ten is calm, one in ten brutal.
package struct Plan {
    enum Severity: String { case calm, mixed, brutal }

    var severity: Severity
    var pace: Pace
    var members: Int
    var clients: Int
    /// How long faults go on; then everything is healed.
    var duration: Instant.Span
    var settings: Store::Settings
    var network: Network.Rates
    var disk: DiskRates
    var faults: FaultRates
    var work: WorkRates
    /// Damage is without measure. The cluster may stop for good, but must not say what is wrong.
    var isBeyondRepair: Bool
    var scenarios: ScenarioMix
    /// Rights are asked for, at times.
    var hasAccess: Bool

    struct DiskRates {
        var log: ClosedRange<Instant.Span>
        var state: ClosedRange<Instant.Span>
        var snapshotChunk: Int
        var segmentBytes = Limits.segmentBytes
        /// The size of each member's disk until everything is healed; nil for no limit.
        var volumeBytes: Int?
    }

    struct WorkRates {
        var think: Instant.Span
        var keys: Int
        var valueBytes: Int
        var disconnect: Instant.Span
        /// Relative frequencies, in the order of `Workload.Choice`.
        var weights: [Int]
        var leaseSeconds: ClosedRange<Int>
        var streamCredit: Int
        var connectionCredit: Int
    }

    init(_ options: Simulation.Options) {
        var generator = SeededGenerator(seed: options.seed, name: "plan")
        let weather: Severity =
            switch generator.below(10) {
            case 0: .calm
            case 1: .brutal
            default: .mixed
            }
        self.severity = weather
        pace = Plan.pace(options)
        let members = generator.pick([1, 2, 3, 3, 3, 3, 4, 5, 5, 7])
        let clients = generator.draw(2...8)
        self.members = options.members ?? members
        self.clients = options.clients ?? clients
        let duration = Instant.Span.milliseconds(UInt64(generator.draw(4_000...16_000)))
        self.duration = options.duration ?? duration
        settings = Plan.settings(&generator)
        settings.recordingBytes = options.recordingBytes
        var buffer = SeededGenerator(seed: options.seed, name: "plan.buffer")
        settings.writeBuffer = buffer.pick([0, 4, 32]) * settings.checkpointBytes
        settings.catchUpBytes = buffer.pick([16 << 10, 1 << 30, 1 << 30])
        network = Network.Rates(&generator)
        disk = Plan.disk(&generator)
        faults = FaultRates(weather, options.seed)
        for fault in Fault.allCases where options.without.contains(where: fault.isNamed) {
            faults.omit(fault)
        }
        work = WorkRates(&generator)
        var segments = SeededGenerator(seed: options.seed, name: "plan.segments")
        if work.valueBytes <= 100 { disk.segmentBytes = segments.pick(Limits.smallSegments) }
        isBeyondRepair = Plan.isBeyondRepair(options)
        scenarios = ScenarioMix(seed: options.seed)
        var access = SeededGenerator(seed: options.seed, name: "plan.access")
        hasAccess = access.once(in: 5)
        if pace == .long { stretch(options) }
        var volumes = SeededGenerator(seed: options.seed, name: "plan.volumes")
        if faults[.diskFull] != nil, volumes.coin() {
            disk.volumeBytes = volumes.pick(Limits.volumes)
        }
        if options.isScript { becomeScript(options) }
        if options.fillsDisks { becomeSpaceScript(options) }
        if let bytes = disk.volumeBytes { settings.spaceFloor = UInt64(bytes / 5) }
    }

    private static func settings(_ generator: inout SeededGenerator) -> Store::Settings {
        let election = UInt64(generator.draw(150...400))
        return Store::Settings(
            election: .milliseconds(election),
            heartbeat: .milliseconds(election / UInt64(generator.draw(3...8))),
            checkpointBytes: generator.pick([2 << 10, 8 << 10, 32 << 10, 256 << 10]),
            trailingLogBytes: generator.pick([0, 1 << 10, 8 << 10, 64 << 10]),
            proposalTimeout: .milliseconds(UInt64(generator.draw(500...5_000))),
            progressInterval: .milliseconds(UInt64(generator.draw(100...2_000))))
    }

    private static func disk(_ generator: inout SeededGenerator) -> DiskRates {
        let slow = UInt64(generator.pick([200, 500, 2_000, 10_000]))
        return DiskRates(
            log: .microseconds(40)...(.microseconds(slow)),
            state: .microseconds(200)...(.microseconds(slow * 20)),
            snapshotChunk: generator.pick([1 << 20, 4 << 10, 512]))
    }
}

extension Plan.WorkRates {
    init(_ generator: inout SeededGenerator) {
        think = .milliseconds(UInt64(generator.pick([5, 20, 60, 200])))
        keys = generator.pick([3, 8, 20, 50])
        valueBytes = generator.pick([16, 100, 1_000])
        disconnect = .milliseconds(UInt64(generator.draw(1_000...20_000)))
        weights = Workload.Choice.allCases.map { choice in
            generator.once(in: 6) ? 0 : choice.weight * generator.draw(1...4)
        }
        if !weights.contains(where: { $0 > 0 }) || weights[0] == 0 { weights[0] = 10 }
        leaseSeconds = generator.coin() ? 1...2 : 1...6
        streamCredit = generator.pick([4 << 10, 6 << 10, 16 << 10, 1 << 20])
        connectionCredit = generator.pick([6 << 10, 16 << 10, 64 << 10, 1 << 20])
    }
}
