import Scheduling
import Testing
import Wire

@Suite struct RegistrationTests {
    private func records(
        _ name: String, id: String = "abc", boot: String, address: String = "10.0.0.9"
    ) -> StoreReply {
        let record = MachineRecord(id: id, boot: boot, address: address)
        return .pairs([KeyValue(key: SystemKeys.machines + Array(name.utf8), value: record.encoded)]
        )
    }

    @Test func aNewAddressIsPublished() {
        var harness = AgentHarness()
        var record = AgentHarness.record
        (record.address, record.listen) = ("10.0.0.7", "10.0.0.7:2385")
        harness.send(.moved(address: record.address, listen: record.listen))
        #expect(harness.published[SystemKeys.machines + Array("m1".utf8)] == record.encoded)
    }

    /// Containers on one kernel have the same boot ID.
    @Test(arguments: ["m1", "m2"], ["1", "2"]) func aCloneIsRefused(original: String, boot: String)
    {
        var harness = AgentHarness(registers: false)
        for _ in 0...8 {
            harness.reply(.readMachines, records(original, boot: boot))
            harness.wait(2)
        }
        #expect(harness.admission.isRefused && !harness.isPublishing && harness.watches == 0)
        let reason = "machine ID abc is already used by machine '\(original)' at 10.0.0.9"
        #expect(harness.log.last?.hasPrefix(reason) == true)
    }

    /// A worker sees no other records, and two machines may start at the same moment.
    @Test(arguments: [false, true]) func theLeaseRefusesACloneWithoutARecord(isWorker: Bool) {
        var harness = AgentHarness(registers: false, isWorker: isWorker)
        for _ in 0...8 {
            harness.reply(.readMachines, .pairs([]))
            harness.reply(.claimMachineID, .failed(.leaseExists, ""))
            harness.wait(2)
        }
        #expect(harness.admission.isRefused && !harness.isPublishing)
    }

    @Test(arguments: ["m1", "old-name"]) func aRebootedMachineWaitsForItsOldRecord(name: String) {
        var harness = AgentHarness(registers: false)
        harness.reply(.readMachines, records(name, boot: "0"))
        #expect(harness.admission.reason != nil && !harness.admission.isRefused)
        harness.wait(2)
        harness.register()
        #expect(harness.admission == .admitted && harness.isPublishing)
    }

    @Test(arguments: ["m1", "old-name"]) func aRestartedSchedulerDoesNotWait(name: String) {
        var harness = AgentHarness(registers: false)
        harness.reply(.readMachines, records(name, boot: "1", address: "10.0.0.1"))
        #expect(harness.isPublishing && harness.watches == 1)
    }

    @Test func aMachineThatMayReadOnlyItsOwnRecordRegisters() {
        var harness = AgentHarness(registers: false)
        harness.reply(.readMachines, .failed(.notPermitted, ""))
        harness.register()
        #expect(harness.isPublishing && harness.watches == 1)
    }

    @Test func aNameThatIsInUseIsRefused() {
        var harness = AgentHarness(registers: false)
        harness.reply(.readMachines, records("m1", id: "other", boot: "2"))
        #expect(harness.admission.isRefused && !harness.isPublishing)
    }
}
