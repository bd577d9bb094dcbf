import Base
import ClusterModel
import Testing
import VolumeControl
import Volumes
import Wire

/// Which copy `martlet volume export` reads.
struct ExportTests {
    private let bench = Bench("Standby=1h")

    /// The current copy is on m2, and m1 has a diverged one.
    init() throws {
        bench.run()
        bench.submit(try bench.request.promote(from: "m2").0)
        bench.run()
        for (name, volumes) in [
            ("m1", []), ("m2", [VolumeUsage(name: "db", kind: .stateDirectory)]),
        ] {
            var machine = bench.view.machines[name]
            machine?.inventory?.volumes = volumes
            bench.apply(.machine(name, machine))
        }
        bench.run()
    }

    private func choice(_ machine: String?, _ copy: String?, of name: String = "db") -> String {
        do {
            let export = try VolumeExport(
                VolumeAddress(name, namespace: nil), machine: machine, copy: copy, in: bench.view)
            return "\(export.aside.map { "\($0.role)" } ?? "in place") \(export.machine)"
        } catch {
            return error.message
        }
    }

    @Test(
        arguments: [
            (nil, nil, "in place m2"), ("m2", nil, "in place m2"), (nil, "current", "in place m2"),
            ("m1", nil, "diverged m1"), (nil, "diverged", "diverged m1"),
            (nil, "standby", "standby m3"), ("m3", nil, "standby m3"),
            ("m1", "standby", "'db' has no such copy. Choose one of these: --machine m2"),
            (nil, "7", "'db' has no such copy"), ("m9", nil, "'db' has no such copy"),
        ] as [(String?, String?, String)])
    func aMachineOrAStateChooses(_ machine: String?, _ copy: String?, _ expected: String) {
        #expect(choice(machine, copy).hasPrefix(expected), "\(choice(machine, copy))")
    }

    @Test func severalCopiesAreToldApartByTheirIDs() throws {
        var other = try #require(bench.view.volumeTransfers.copies.first { $0.role == .diverged })
        (other.id, other.role) = (7, .previous)
        bench.put(other)
        #expect(choice("m1", nil).contains("--copy 0000000000000007 (previous, on 'm1', from "))
        #expect(choice(nil, "0000000000000007") == "previous m1")
    }

    @Test func onlyTheMachineOfThatCopyHasToBeOnline() {
        bench.apply(.machine("m2", nil))
        #expect(choice(nil, "standby") == "standby m3" && choice(nil, nil).contains("is offline"))
        bench.apply(.machine("m3", nil))
        #expect(choice(nil, "standby").hasSuffix("its machine 'm3' is offline"))
    }

    @Test func abandonedAndUnmergedFilesAreReadInTheirPlace() {
        var record = VolumeRecord(name: "old", unit: "old.service", machine: "m3", machineID: "m3")
        record.abandoned = true
        bench.apply(.volume(record, isStored: true))
        let unmerged = UnmergedFiles.name(for: VolumeName(name: "a.site"), .edits, id: 7).name
        var machine = bench.view.machines["m3"]
        machine?.inventory?.volumes = ["old", unmerged, "stray"].map { VolumeUsage(name: $0) }
        bench.apply(.machine("m3", machine))
        #expect(choice(nil, nil, of: "old") == "in place m3")
        #expect(choice("m3", nil, of: "a:" + unmerged) == "in place m3")
        #expect(choice("m3", nil, of: "a:stray").hasPrefix("no unit has a volume"))
    }
}
