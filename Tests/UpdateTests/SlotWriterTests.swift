import BootSlots
import Testing
import UpdateEngine

@Suite struct SlotWriterTests {
    private let table = MachineModel([("martlet-a.conf", "1", 1), ("martlet-b.conf", "0", 0)]).table

    /// The blocks of the root that are written, and the offsets that are saved.
    private func install(after saved: String) throws -> (written: [Int], saved: [Int]) {
        var writer = try SlotWriter(
            table, release: "2", content: "c", saved: InstallProgress(text: saved), checkpoint: 2)
        var result: (written: [Int], saved: [Int]) = ([], [])
        for block in 0..<5 {
            for step in writer.receive(.root, block..<block + 1) {
                if step == .write(.root(.b)) { result.written.append(block) }
                if case .saveProgress(let progress?) = step { result.saved.append(progress.offset) }
            }
        }
        return result
    }

    @Test func itResumesOnlyTheSameContentInTheSameSlot() throws {
        #expect(try install(after: "b c 2\n") == ([2, 3, 4], [2, 4]))
        for other in ["", "a c 2\n", "b d 2\n", "b c 2", "b c -2\n"] {
            #expect(try install(after: other) == ([0, 1, 2, 3, 4], [0, 2, 4]))
        }
    }

    @Test func aLoaderThatIgnoresTheEFIKeyWaitsUntilTheOtherSlotDoesNotNeedIt() throws {
        func isReplaced(_ machine: MachineModel, _ installed: String, by shipped: String) -> Bool {
            !LoaderUpdate.plan(machine.table, installed: installed, shipped: shipped).isEmpty
        }
        for other in ["martlet-b.conf", "martlet-b+3.conf"] {
            var machine = MachineModel([("martlet-a.conf", "2", 2), (other, "1", 1)])
            #expect(!isReplaced(machine, "257.8-1", by: "258~rc1-1"))
            #expect(isReplaced(machine, "257.8-1", by: "257.10-1"))
            #expect(isReplaced(machine, "258-1", by: "262-1"))
            machine.perform(try machine.table.planInstall(of: "3"), release: "3")
            #expect(isReplaced(machine, "257.8-1", by: "262-1"))
        }
        let failed = MachineModel([("martlet-a.conf", "2", 2), ("martlet-b+0-3.conf", "3", 3)])
        #expect(isReplaced(failed, "257.8-1", by: "262-1"))
    }

    @Test func theLoaderIsReplacedOnlyByANewerOneInAConfirmedBoot() {
        let trial = MachineModel([("martlet-a+2-1.conf", "2", 2)]).table
        #expect(
            LoaderUpdate.plan(table, installed: "257.8-1", shipped: "257.10-1").last
                == .replaceLoader)
        #expect(LoaderUpdate.plan(trial, installed: "257.8-1", shipped: "257.10-1") == [])
        for installed in ["258", "257.10-1", nil] {
            #expect(LoaderUpdate.plan(table, installed: installed, shipped: "257.10-1") == [])
        }
        #expect(
            LoaderUpdate.version(of: Array("\0#### LoaderInfo: systemd-boot 257.8-1 ####\0".utf8))
                == "257.8-1")
    }
}
