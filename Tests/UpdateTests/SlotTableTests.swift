import BootSlots
import Testing

@Suite struct SlotTableTests {
    /// Version 1 runs from slot a, and version 2 waits in slot b.
    private func installed() throws -> MachineModel {
        var machine = MachineModel([("martlet-a.conf", "1", 1)])
        machine.perform(try machine.table.planInstall(of: "2"), release: "2")
        return machine
    }

    @Test func anInstallationWritesTheEntryThatTheImageExpects() throws {
        let machine = try installed()
        #expect(
            machine.durable.entries["martlet-b+3.conf"]
                == "# GRUB Environment Block\nsequence=2\n"
                + "title Martlet 2\nsort-key martlet\nversion 2\nlinux /EFI/martlet/b.efi\n"
                + "efi\u{C} /EFI/martlet/b.efi\n# For earlier releases:\u{C}efi /EFI/martlet/b.efi\n"
        )
        #expect(machine.table.next == .b && machine.table.state(of: .b) == .trial(triesLeft: 3))
    }

    @Test func anEntryHasOneKeyForSystemdBootAndTheOtherForTheReleasedUpdater() {
        let text = BootEntry.first(release: "2").text
        let keys = text.split(separator: "\n").map { $0.prefix { $0 != " " && $0 != "\t" } }
        #expect(keys.contains("linux") && !keys.contains("efi"))
        // This is how commit f33bf01b finds the kernel image.
        let released = text.split(whereSeparator: \.isNewline)
            .map { $0.split(whereSeparator: \.isWhitespace) }.last { $0.first == "efi" }
        #expect(released == ["efi", "/EFI/martlet/a.efi"])
        #expect(EntryFile(name: "martlet-a.conf", text: text).entry == .first(release: "2"))
    }

    @Test func aRollbackKeepsTheKeyOfAnEarlierReleasesEntry() throws {
        var machine = MachineModel([("martlet-a.conf", "2", 2), ("martlet-b.conf", "1", 1)])
        machine.perform(try machine.table.planRollback())
        #expect(
            machine.durable.entries["martlet-b.conf"]
                == "# GRUB Environment Block\nsequence=3\n"
                + "title Martlet 1\nsort-key martlet\nversion 3\nefi /EFI/martlet/b.efi\n")
    }

    @Test func anUnconfirmedReleaseGetsThreeBoots() throws {
        var machine = try installed()
        #expect((0..<5).map { _ in machine.reboot() } == ["2", "2", "2", "1", "1"])
        #expect(machine.table.state(of: .b) == .bad)
        #expect(BootFailure.latest(recorded: nil, in: machine.table)?.release == "2")
        #expect(throws: SlotTable.Refusal.otherSlotBad(release: "2")) {
            try machine.table.planRollback()
        }
    }

    @Test func theLastTryCanBeConfirmed() throws {
        var machine = try installed()
        for _ in 0..<3 { machine.reboot() }
        #expect(machine.table.isTrialBoot && machine.table.state(of: .b) == .trial(triesLeft: 0))
        machine.perform(machine.table.planConfirm())
        #expect(machine.reboot() == "2" && !machine.table.isTrialBoot)
    }

    @Test func aBootMarkedBadIsNotTriedAgainAndKeepsItsReason() throws {
        var machine = try installed()
        machine.reboot()
        let failure = BootFailure(of: try #require(machine.table.entry(of: .b)), reason: "no store")
        machine.perform(machine.table.planMarkBad())
        #expect(machine.reboot() == "1")
        #expect(BootFailure.latest(recorded: failure, in: machine.table) == failure)
    }

    @Test func theRunningReleaseAndTheOnlyGoodSlotAreProtected() throws {
        var machine = try installed()
        #expect(throws: SlotTable.Refusal.alreadyRunning(release: "1")) {
            try machine.table.planInstall(of: "1")
        }
        machine.reboot()
        #expect(throws: SlotTable.Refusal.wouldOverwriteFallback) {
            try machine.table.planInstall(of: "3")
        }
    }

    @Test func aMachineWithoutAGoodSlotCanBeRepaired() throws {
        var machine = MachineModel([("martlet-a+0-3.conf", "1", 1)])
        machine.perform(try machine.table.planInstall(of: "2"), release: "2")
        #expect(machine.reboot() == "2")
    }

    @Test func aRollbackReturnsToTheOtherSlotHoweverOftenItIsRequested() throws {
        var machine = try installed()
        machine.reboot()
        machine.perform(machine.table.planConfirm())
        for _ in 0..<2 { machine.perform(try machine.table.planRollback()) }
        #expect(machine.reboot() == "1")
        machine.perform(try machine.table.planRollback())
        #expect(machine.reboot() == "2")
    }

    @Test func aRollbackBeforeTheRebootWithdrawsTheUpdate() throws {
        var machine = try installed()
        machine.perform(try machine.table.planRollback())
        #expect(machine.reboot() == "1")
        #expect(throws: SlotTable.Refusal.otherSlotEmpty) { try machine.table.planRollback() }
    }

    @Test(arguments: [
        "martlet-c.conf", "martlet-ab.conf", "martlet-a+.conf", "martlet-a+1-.conf",
        "martlet-.conf",
        "martlet-a+1-2-3.conf", "martlet-a++1.conf", "martlet-a+99999999999999999999.conf",
        "martlet.tmp", "debian.conf",
    ])
    func otherFilesAreLeftAlone(name: String) {
        #expect(EntryFile(name: name, text: "").slot == nil)
    }

    @Test func entriesWithBOMAndCRLFAreRead() {
        let text = "\u{FEFF}title Martlet 2\r\nversion  7\r\nefi /EFI/martlet/b.efi\r\n"
        let entry = EntryFile(name: "martlet-b+1-2.conf", text: text).entry
        #expect(entry?.release == "2" && entry?.sequence == 7 && entry?.counter?.done == 2)
    }

    @Test func aDamagedEntryCountsAsEmptyAndIsRemovedByAnInstallation() throws {
        var machine = MachineModel([("martlet-a.conf", "1", 1)])
        machine.durable.entries["martlet-b.conf"] = "\0\0\0"
        #expect(!machine.table.hasFallback)
        #expect(try machine.table.planInstall(of: "2").first == .removeEntry("martlet-b.conf"))
    }

    @Test func theFailureRecordOfFormat1IsRead() {
        let bytes =
            Array(#"{"format":1,"version":"3","sequence":4,"reason":"no store"}"#.utf8) + [10]
        let failure = BootFailure(decoding: bytes)
        #expect(
            failure?.release == "3" && failure?.reason == "no store" && failure?.encoded == bytes)
        #expect(BootFailure(decoding: Array(bytes.prefix(20))) == nil)
    }
}
