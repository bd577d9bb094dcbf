internal import Base
internal import BootSlots
internal import ClusterModel
internal import UpdateEngine
internal import Wire

/// Why a step of a machine ends early.
enum Interruption: Error {
    case powerCut
    case failed(String)
}

/// A machine's disk, boots and trial boots. `Actions.swift` is its martlet-update.
final class SimulatedMachine {
    let name: String
    unowned let world: World
    var disk = SimulatedDisk()
    /// On the state partition, whose files are replaced atomically.
    var journal = UpdateJournal()
    var progress: InstallProgress?
    var failure: BootFailure?
    var bundles: [CachedBundle] = []

    private(set) var running = BootSlot.a
    private(set) var release = 1
    private(set) var boots = 0
    /// Nil while the machine is off.
    var agent: UpdateAgent?
    private var gate = BootGate(deadline: .zero)
    private(set) var bootTime = Instant.zero
    /// The releases that it has returned from.
    private(set) var fallenBack: Set<Int> = []
    /// Whether the disk has changed a block since a slot was last read back.
    var isCorrupted = false
    /// The trial boots since the last installation.
    var triesOfRelease = 0
    private var cachedTable: SlotTable?
    var units = SimulatedUnits()
    var config = SimulatedProvisioning()
    /// Until then its store member takes no entries.
    var stallEnd: UInt64 = 0
    var needsReboot = false
    /// Whether the store has its record.
    private(set) var isRegistered = false

    init(_ name: String, _ world: World) {
        self.name = name
        self.world = world
    }

    var table: SlotTable {
        let table =
            cachedTable
            ?? SlotTable(
                running: running, runningRelease: "\(release)",
                files: disk.visible.entries.sorted(by: <).map {
                    EntryFile(name: $0.key, text: $0.value)
                })
        cachedTable = table
        return table
    }

    /// Also whether its store member runs.
    var isHealthy: Bool { agent != nil && world.behaviour(of: release, on: name) == .good }

    var isOnline: Bool { agent != nil && !config.isCutOff }
    var isStalled: Bool { world.time < stallEnd }
    /// Whether its store member counts for the quorum.
    var votes: Bool { isHealthy && isOnline && !isStalled }

    func tick(_ assignments: [(unit: String, Assignment)], isAwake: Bool) {
        do throws(Interruption) {
            if agent == nil, world.now >= bootTime { try boot() }
            if agent != nil, table.isTrialBoot { try runTrial() }
            if isAwake || agent?.progress != "" { try runAgent() }
        } catch {
            guard case .powerCut = error else { return world.fail("\(name): \(error)") }
            world.report.powerCuts += 1
            powerOff(for: world.downtime)
        }
        if agent != nil { runWorkloads(assignments) }
        if world.hasStore, isRegistered != isOnline { register(assignments.map(\.unit)) }
    }

    /// Both work on copies, because they look at the whole world.
    private func runWorkloads(_ assignments: [(unit: String, Assignment)]) {
        var provisioning = config
        provisioning.tick(on: self)
        config = provisioning
        var running = units
        running.tick(on: self, assignments) { units = $0 }
        units = running
        if exchange(&needsReboot, with: false) { powerOff() }
    }

    /// Machines with an even number have an SSD, and there are two zones.
    private func register(_ assigned: [String]) {
        isRegistered = isOnline
        let number = Int(name.dropFirst())!
        var record = MachineRecord(id: name, cpu: 1_000, memory: 1 << 30, listen: "\(name):2385")
        record.labels = [
            MachineLabel(name: "disk", value: number % 2 == 0 ? "ssd" : "hdd"),
            MachineLabel(name: "zone", value: number <= world.names.count * 2 / 3 ? "a" : "b"),
        ]
        record.runsRollouts = true
        world.cluster.machines[name] = isOnline ? record : nil
        world.cluster.apply(
            SystemKeys.provisioning + Array(name.utf8), Array(#"{"generation":1}"#.utf8))
        if !isOnline { units.expire(assigned, on: self) }
    }

    func powerOff(for span: Instant.Span = .seconds(2)) {
        disk.cutPower(&world.generator)
        (agent, bootTime) = (nil, world.now + span)
        var provisioning = config
        provisioning.powerOff(self)
        config = provisioning
        units.stopAll()
    }

    private func boot() throws(Interruption) {
        let entries = SimulatedLoader(disk.durable.entries).entries
        guard disk.durable.loader != 0 else { throw .failed("the boot loader is damaged") }
        guard entries.contains(where: { $0.tries == nil }) else { throw .failed("no slot is good") }
        for entry in entries
        where ![.root(entry.slot), .kernel(entry.slot)].allSatisfy({
            disk.holds(entry.release, in: $0)
        }) {
            throw .failed("'\(entry.name)' starts data that is not release \(entry.release)")
        }
        let entry = try runLoader(entries)
        if entry.tries != nil { try countTry() }
        (running, release, boots, cachedTable) = (entry.slot, entry.release, boots + 1, nil)
        if release == 2, world.scenario == .rollout { world.touched(.release, name) }
        try world.mayCutPower()
        guard world.behaviour(of: release, on: name) != .panics else { return powerOff() }
        try collectTries()
        agent = UpdateAgent(
            world.policy, journal: journal, isInterrupted: progress != nil,
            seed: world.generator.next(), at: world.now)
        gate = BootGate(deadline: world.now + .seconds(3))
        if !table.isTrialBoot { try updateLoader() }
    }

    private func runLoader(_ entries: [SimulatedLoader.Entry]) throws(Interruption)
        -> SimulatedLoader.Entry
    {
        guard world.bootsByBIOS() else {
            disk.write(.rename(entries[0].name, to: entries[0].countedName))
            disk.sync(nil)
            return entries[0]
        }
        guard let (entry, tries) = SimulatedGRUB(disk: disk.durable).choice else {
            throw .failed("GRUB finds no entry")
        }
        if let tries {
            try writeTries(tries, of: entry.slot)
            world.report.triesByBIOS += 1
        }
        return entry
    }

    /// A torn sector or a change of firmware loses GRUB's count. Nothing else gives a fourth try.
    private func countTry() throws(Interruption) {
        triesOfRelease += 1
        if triesOfRelease > 3, world.firmware != .changing {
            throw .failed("a release gets a fourth try")
        }
    }

    private func writeTries(_ text: String, of slot: BootSlot) throws(Interruption) {
        do {
            try world.mayCutPower()
        } catch {
            disk.writeTries("torn", of: slot)
            triesOfRelease = 0
            throw error
        }
        disk.writeTries(text, of: slot)
    }

    /// A disk that boots only by UEFI has no GRUB, like those of commit f33bf01b.
    private func collectTries() throws(Interruption) {
        for slot in BootSlot.allCases where world.firmware != .uefi {
            try perform(BIOSTries.plan(disk.visible.tries[slot] ?? "", of: slot, in: table))
        }
        let bad = SimulatedLoader(disk.durable.entries).entries.first { $0.tries?.left == 0 }
        if let bad, bad.slot != running, fallenBack.insert(bad.release).inserted {
            world.report.fallbacks += 1
        }
    }

    private func runTrial() throws(Interruption) {
        switch gate.step(
            failures: isHealthy ? [] : ["broken"], hasFallback: table.hasFallback, at: world.now)
        {
        case .wait: break
        case .stay: throw .failed("a trial boot has no good slot to return to")
        case .confirm:
            try perform(table.planConfirm())
            world.report.confirmations += 1
            try world.mayCutPower()
            failure = nil
            try updateLoader()
        case .fallBack(let reason):
            failure = table.entry(of: running).map { BootFailure(of: $0, reason: reason) }
            try perform(table.planMarkBad())
            powerOff()
        }
    }

    /// Each release ships a boot loader of its own number. A failure leaves the old one.
    private func updateLoader() throws(Interruption) {
        do {
            try perform(
                LoaderUpdate.plan(
                    table, installed: "\(disk.visible.loader)", shipped: "\(release)"), of: release)
        } catch {
            if case .powerCut = error { throw error }
        }
    }

    /// A `write` among the steps is of this block of this release.
    func perform(_ steps: [DiskStep], of release: Int = 0, block: Int = 0) throws(Interruption) {
        for step in world.bug?.apply(to: steps) ?? steps {
            try world.mayCutPower()
            switch step {
            case .write(let target): write(target, block: block, release: release)
            case .sync(let target): disk.sync(SimulatedDisk.file(of: target).number)
            case .verify(let target): try verify(target, release: release)
            case .removeEntry(let name): change(.entry(name, text: nil))
            case .writeTemporaryEntry(let text): change(.entry(DiskStep.temporaryEntry, text: text))
            case .renameEntry(let old, let new): change(.rename(old, to: new))
            case .syncEntries: disk.sync(nil)
            case .resetTries(let slot): try writeTries(BIOSTries.blank, of: slot)
            case .replaceLoader: disk.replaceLoader()
            case .saveProgress(let saved): progress = saved
            }
        }
    }

    private func change(_ write: SimulatedDisk.Write) {
        disk.write(write)
        cachedTable = nil
    }

    private func write(_ target: DiskStep.Target, block: Int, release: Int) {
        if target == .root(running) || target == .kernel(running) {
            world.fail("\(name) writes its running slot")
        }
        let corrupts = world.happens(perMillion: 10_000)
        isCorrupted = isCorrupted || corrupts
        disk.write(
            .block(
                file: SimulatedDisk.file(of: target).number, index: block,
                release: corrupts ? 0 : release))
    }

    private func verify(_ target: DiskStep.Target, release: Int) throws(Interruption) {
        guard !disk.holds(release, in: target) else { return }
        if !isCorrupted {
            world.fail("\(name) has skipped blocks of \(target) that were not durable")
        }
        try perform(SlotWriter.discard)
        // A damaged root may still be behind saved progress when the loader is what failed.
        if target != .newLoader { isCorrupted = false }
        throw .failed("the slot does not hold what was written")
    }
}
