import Base
import Testing
import UnitFiles
import Volumes
import Wire

private func record(
    _ name: String, _ unit: String, on machine: String, kind: VolumeKind = .podmanVolume,
    abandoned: Bool = false
) -> VolumeRecord {
    VolumeRecord(
        name: name, kind: kind, namespace: String((try! UnitName(unit)).namespace ?? ""),
        unit: unit + ".service", machine: machine, machineID: "id-" + machine, abandoned: abandoned)
}

/// Machines that are online, each with the podman volumes on its disk.
private func machines(_ disks: [String: [String]]) -> [String: MachineRecord] {
    Dictionary(
        uniqueKeysWithValues: disks.map { name, volumes in
            let inventory = VolumeInventory(volumes: volumes.map { VolumeUsage(name: $0, size: 7) })
            return (name, MachineRecord(id: "id-" + name, inventory: inventory))
        })
}

@Suite struct VolumeRecordTests {
    @Test func aDamagedRecordStillBindsItsUnit() {
        var stored = record("db/main", "shop:db@1", on: "m1", kind: .stateDirectory)
        #expect(VolumeRecord(key: stored.key, value: stored.encoded) == stored)
        stored.machineID = ""
        #expect(VolumeRecord(key: stored.key, value: [0xFF]) == stored)
    }
}

@Suite struct VolumeListTests {
    private func rows(_ records: [VolumeRecord], _ disks: [String: [String]]) -> [String] {
        VolumeList(records, machines: machines(disks)).copies.map {
            "\($0.volume.name) \($0.machine) \($0.state) \($0.usage?.size ?? 0) \($0.units.count)"
        }
    }

    @Test func copiesOnOtherMachinesHaveDiverged() {
        let records = [record("pg", "db", on: "m2"), record("pg", "backup", on: "m2")]
        #expect(
            rows(records, ["m1": ["pg", "cache"], "m2": ["pg"]])
                == ["pg m2 current 7 2", "pg m1 diverged 7 0"])
    }

    @Test func onlyInstancesHaveACopyEach() {
        let disks = ["m1": ["pg"], "m2": ["pg"]]
        #expect(
            rows([record("pg", "db@1", on: "m1"), record("pg", "db@2", on: "m2")], disks)
                == ["pg m1 current 7 1", "pg m2 current 7 1"])
        #expect(
            rows([record("pg", "a", on: "m1"), record("pg", "b", on: "m2")], disks)
                == ["pg m1 diverged 7 1", "pg m2 diverged 7 1"])
        let together = [record("pg", "db@1", on: "m1"), record("pg", "db@2", on: "m1")]
        #expect(VolumeList(together, machines: [:]).copies.map(\.isSharedByInstances) == [true])
    }

    @Test func anAbandonedCopyIsListedUntilItIsDeleted() {
        let records = [record("pg", "db", on: "m1", abandoned: true)]
        #expect(rows(records, [:]) == ["pg m1 abandoned 0 1"])
        #expect(rows(records, ["m1": ["pg"]]) == ["pg m1 abandoned 7 1"])
        #expect(rows(records, ["m1": []]) == [])
    }
}

@Suite struct AbandonmentTests {
    private func plan(
        _ request: Abandonment.Request, _ records: [VolumeRecord], files: [String: String] = [:]
    ) throws -> [String] {
        let online = machines(["m1": ["pg"], "m2": ["pg"], "m3": []])
        return try Abandonment(request, records: records, machines: online, files: files).puts.map {
            "\($0.name) \($0.unit.dropLast(8)) \($0.machine)\($0.abandoned ? " abandoned" : "")"
        }
    }

    @Test func theUnitsLeaveWithAllTheirDataAndTheirPods() throws {
        let records = [
            record("pg", "db", on: "m1"), record("wal", "db", on: "m1"),
            record("wal", "backup", on: "m1"), record("other", "other", on: "m1"),
            record("pod.service", "pod", on: "m1", kind: .stickyUnit),
        ]
        let db = "[Container]\nVolume=pg:/a\nVolume=wal:/b\n[X-Martlet]\nMachineOf=pod.service"
        #expect(
            try plan(.init("pg"), records, files: ["db.service": db]).sorted() == [
                "pg db m1 abandoned", "pod.service pod m1 abandoned", "wal backup m1 abandoned",
                "wal db m1 abandoned",
            ])
    }

    @Test func aVolumeThatTheFileNoLongerNamesGoesAlone() throws {
        let records = [record("old", "db", on: "m1"), record("pg", "db", on: "m1")]
        let files = ["db.service": "[Container]\nVolume=pg:/data"]
        #expect(try plan(.init("old"), records, files: files) == ["old db m1 abandoned"])
    }

    @Test func oneOfSeveralCopiesMustBeNamed() throws {
        let records = [record("pg", "db@1", on: "m1"), record("pg", "db@2", on: "m2")]
        #expect(throws: Abandonment.Refusal.whichCopy(["m1", "m2"])) {
            try plan(.init("pg"), records)
        }
        #expect(try plan(.init("pg", machine: "m2"), records) == ["pg db@2 m2 abandoned"])
        #expect(throws: Abandonment.Refusal.notFound) {
            try plan(.init("pg", namespace: "shop"), records)
        }
    }

    @Test func anotherCopyCanBeChosenAndAnAbandonmentTakenBack() throws {
        let records = [record("pg", "db", on: "m1")]
        #expect(
            try plan(.init("pg", replacement: "m2"), records) == ["pg db m1 abandoned", "pg db m2"])
        #expect(throws: Abandonment.Refusal.replacementHasNoCopy) {
            try plan(.init("pg", replacement: "m3"), records)
        }
        #expect(throws: Abandonment.Refusal.replacementIsOffline) {
            try plan(.init("pg", replacement: "m4"), records)
        }
        let abandoned = [record("pg", "db", on: "m1", abandoned: true)]
        #expect(try plan(.init("pg"), abandoned) == [])
        #expect(try plan(.init("pg", replacement: "m1"), abandoned) == ["pg db m1"])
        let offline = [record("pg", "db", on: "m4", abandoned: true)]
        #expect(try plan(.init("pg", replacement: "m4"), offline) == ["pg db m4"])
    }
}

@Suite struct VolumeSurveyTests {
    private let folders = [VolumeSurvey.Folder(UnitVolume(.podman, "pg"), at: "/v/pg")]

    @Test func onlyANotableChangeIsPublished() {
        var survey = VolumeSurvey()
        #expect(
            survey.record("1000\t50\t/v/pg\0", of: folders, took: .seconds(0))?.volumes
                == [VolumeUsage(name: "pg", size: 1_000, modified: 50)])
        #expect(survey.record("1010\t60\t/v/pg\0", of: folders, took: .seconds(0)) == nil)
        #expect(
            survey.record("", of: folders, took: .seconds(0)) == nil, "a failure is no empty volume"
        )
        #expect(survey.record("2000\t70\t/v/pg\0", of: folders, took: .seconds(0)) != nil)
        #expect(survey.record("", of: [], took: .seconds(0))?.volumes == [])
    }

    @Test func aSlowMeasurementIsRepeatedRarely() {
        var survey = VolumeSurvey()
        _ = survey.record("", of: folders, took: .seconds(60))
        #expect(survey.pause(afterChange: false) == .seconds(3_000))
    }
}
