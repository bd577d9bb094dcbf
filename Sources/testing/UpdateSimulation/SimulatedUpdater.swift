package import Base
internal import BootSlots
internal import ClusterModel
internal import UpdateEngine
internal import Wire

/// Why a step of a machine ends early.
package enum Interruption: Error {
    case powerCut
    case failed(String)
}

/// A machine's disk, boots and trial boots. `Actions.swift` is its martlet-update.
package class SimulatedUpdater {
    let name: String
    unowned let environment: any UpdateEnvironment
    var disk = SimulatedDisk()
    /// On the state partition, whose files are replaced atomically.
    var journal = UpdateJournal()
    var progress: InstallProgress?
    var failure: BootFailure?
    var bundles: [CachedBundle] = []

    private(set) var running = BootSlot.a
    package private(set) var release = 1
    private(set) var version = "1"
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
    /// How often a power cut has torn GRUB's count since the last installation.
    var tornCounts = 0
    private var cachedTable: SlotTable?

    package init(_ name: String, in environment: any UpdateEnvironment) {
        self.name = name
        self.environment = environment
    }

    var table: SlotTable {
        let table =
            cachedTable
            ?? SlotTable(
                running: running, runningRelease: version,
                files: disk.visible.entries.sorted(by: <).map {
                    EntryFile(name: $0.key, text: $0.value)
                })
        cachedTable = table
        return table
    }

    /// Also whether its store member runs.
    package var isHealthy: Bool {
        agent != nil && environment.behaviour(of: release, on: name) == .good
    }

    package var isOn: Bool { agent != nil }
    /// What it does or waits for; empty if nothing.
    package var activity: String { agent?.progress ?? "off" }

    /// Takes a release as an operator uploads it.
    package func receive(release: Int) { receive("\(release)") }

    func receive(_ version: String, deltaFrom base: String = "") {
        bundles.append(CachedBundle(version: version, baseVersion: base, content: version))
    }

    /// Asks for a coordinated reboot.
    package func requestReboot() {
        let view = view
        agent?.requestReboot(view)
    }

    /// GRUB passes over a trial whose count is torn. After the third time, the agent reports that
    /// and leaves the next reboot to the operator.
    var hasGivenUpRebooting: Bool {
        guard tornCounts >= 3, let journal = agent?.journal else { return false }
        return journal.failure != nil && journal.pending?.origin == .manual
            && journal.rebootRequest != "\(boots)" && !table.isTrialBoot
    }

    /// Runs for one second. An idle agent is left alone unless `isAwake`.
    package func tick(isAwake: Bool) {
        do throws(Interruption) {
            if agent == nil, environment.now >= bootTime { try boot() }
            if agent != nil, table.isTrialBoot { try runTrial() }
            if isAwake || agent?.progress != "" { try runAgent() }
        } catch {
            guard case .powerCut = error else { return environment.fail("\(name): \(error)") }
            environment.report.powerCuts += 1
            powerOff(for: environment.downtime)
        }
    }

    package func powerOff(for span: Instant.Span = .seconds(2)) {
        disk.cutPower(&environment.generator)
        (agent, bootTime) = (nil, environment.now + span)
        environment.didPowerOff(name)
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
        version = entry.version
        environment.didBoot(name, release: release)
        try environment.mayCutPower()
        guard environment.behaviour(of: release, on: name) != .panics else { return powerOff() }
        try collectTries()
        agent = UpdateAgent(
            environment.policy, journal: journal, isInterrupted: progress != nil,
            seed: environment.generator.next(), at: environment.now)
        gate = BootGate(deadline: environment.now + .seconds(3))
        if !table.isTrialBoot { try updateLoader() }
    }

    private func runLoader(_ entries: [SimulatedLoader.Entry]) throws(Interruption)
        -> SimulatedLoader.Entry
    {
        guard environment.bootsByBIOS() else {
            disk.write(.rename(entries[0].name, to: entries[0].countedName))
            disk.sync(nil)
            return entries[0]
        }
        guard let (entry, tries) = SimulatedGRUB(disk: disk.durable).choice else {
            throw .failed("GRUB finds no entry")
        }
        if let tries {
            try writeTries(tries, of: entry.slot)
            environment.report.triesByBIOS += 1
        }
        return entry
    }

    /// A torn sector or a change of firmware loses GRUB's count. Nothing else gives a fourth try.
    private func countTry() throws(Interruption) {
        triesOfRelease += 1
        if triesOfRelease > 3, environment.firmware != .changing {
            throw .failed("a release gets a fourth try")
        }
    }

    private func writeTries(_ text: String, of slot: BootSlot) throws(Interruption) {
        do {
            try environment.mayCutPower()
        } catch {
            disk.writeTries("torn", of: slot)
            (triesOfRelease, tornCounts) = (0, tornCounts + 1)
            throw error
        }
        disk.writeTries(text, of: slot)
    }

    /// A disk that boots only by UEFI has no GRUB, like those of commit f33bf01b.
    private func collectTries() throws(Interruption) {
        for slot in BootSlot.allCases where environment.firmware != .uefi {
            try perform(BIOSTries.plan(disk.visible.tries[slot] ?? "", of: slot, in: table))
        }
        let bad = SimulatedLoader(disk.durable.entries).entries.first { $0.tries?.left == 0 }
        if let bad, bad.slot != running, fallenBack.insert(bad.release).inserted {
            environment.report.fallbacks += 1
        }
    }

    private func runTrial() throws(Interruption) {
        switch gate.step(
            failures: isHealthy ? [] : ["broken"], hasFallback: table.hasFallback,
            at: environment.now)
        {
        case .wait: break
        case .stay: throw .failed("a trial boot has no good slot to return to")
        case .confirm:
            try perform(table.planConfirm())
            environment.report.confirmations += 1
            try environment.mayCutPower()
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
        for step in environment.bug?.apply(to: steps) ?? steps {
            try environment.mayCutPower()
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
            environment.fail("\(name) writes its running slot")
        }
        let corrupts = environment.happens(perMillion: 10_000)
        isCorrupted = isCorrupted || corrupts
        disk.write(
            .block(
                file: SimulatedDisk.file(of: target).number, index: block,
                release: corrupts ? 0 : release))
    }

    private func verify(_ target: DiskStep.Target, release: Int) throws(Interruption) {
        guard !disk.holds(release, in: target) else { return }
        if !isCorrupted {
            environment.fail("\(name) has skipped blocks of \(target) that were not durable")
        }
        try perform(SlotWriter.discard)
        // A damaged root may still be behind saved progress when the loader is what failed.
        if target != .newLoader { isCorrupted = false }
        throw .failed("the slot does not hold what was written")
    }
}
