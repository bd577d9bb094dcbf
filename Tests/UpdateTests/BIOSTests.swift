import BootSlots
import Testing

@Suite struct BIOSTests {
    private static let signature = "# GRUB Environment Block\n"
    private let staged = MachineModel([("martlet-a.conf", "1", 1), ("martlet-b+2-1.conf", "2", 2)])

    @Test(arguments: [("x", "1-2"), ("xx", "0-3"), ("xxx", "0-4")])
    func triesMoveIntoTheNameBeforeTheyAreReset(tries: String, counter: String) {
        let text = Self.signature + "counted=martlet-b+2-1.conf\ntries=\(tries)\n####"
        let rename = DiskStep.renameEntry(
            from: "martlet-b+2-1.conf", to: "martlet-b+\(counter).conf")
        #expect(
            BIOSTries.plan(text, of: .b, in: staged.table) == [
                rename, .syncEntries, .resetTries(.b),
            ])
    }

    @Test(arguments: [
        "", "\0\0", "counted=martlet-b+2-1.conf\ntries=x\n",
        signature + "counted=martlet-b+3.conf\ntries=x\n",
        signature + "counted=martlet-a.conf\ntries=x\n",
    ])
    func aStaleOrDamagedCountIsOnlyReset(text: String) {
        #expect(BIOSTries.plan(text, of: .b, in: staged.table) == [.syncEntries, .resetTries(.b)])
    }

    @Test func anOrdinaryBootWritesNothing() {
        #expect(BIOSTries.blank.utf8.count == 512)
        #expect(BIOSTries.plan(BIOSTries.blank, of: .b, in: staged.table) == [])
    }

    @Test func theNoteIsInTheThirdSectorOfAKernelImage() {
        let note = Array((Self.signature + "kernel=9+9\narguments=quiet panic=-1 \n").utf8)
        let padding = [UInt8](repeating: 0, count: 1_024)
        #expect(KernelImage(header: padding + note + padding)?.commandLine == "quiet panic=-1")
        for header in [[], note, padding + padding] { #expect(KernelImage(header: header) == nil) }
    }

    @Test func aReleaseThatNeedsUEFIIsRefusedOnlyUnderBIOS() throws {
        var machine = MachineModel([("martlet-a.conf", "2", 2), ("martlet-b.conf", "1", 1)])
        #expect(try !machine.planInstall(of: "1", image: nil).isEmpty)
        #expect(try !machine.table.planRollback(bootsByBIOS: false).isEmpty)
        machine.commandLine = "quiet martlet.slot=a\n"
        let refusal = SlotTable.Refusal.needsUEFI(release: "1")
        #expect(throws: refusal) { try machine.planInstall(of: "1", image: nil) }
        #expect(throws: refusal) { try machine.table.planRollback(bootsByBIOS: false) }
    }
}
