import ClusterModel
import Records
import Testing
import Volumes
import Wire

@Suite struct OneOffTests {
    private static let run = "shop:web.run-1.service"
    private let bench = Bench()

    private func bind(_ unit: String) {
        let record = VolumeRecord(
            name: "shop_data", namespace: "shop", unit: unit, machine: "m2", machineID: "m2",
            generation: 5, cluster: 1)
        bench.apply(.volume(record, isStored: true))
    }

    private var units: [String] {
        (bench.view.volumes ?? []).filter { $0.name == "shop_data" }.map(\.unit).sorted()
    }

    @Test func theRecordOfARunStaysUntilAServiceHasOne() {
        bind(Self.run)
        bind("shop:web.run-2.service")
        bench.run(3)
        #expect(units.count == 2)
        bind("shop:web.service")
        bind("shop:gone.service")
        bench.run(3)
        #expect(units == ["shop:gone.service", "shop:web.service"])
    }

    @Test func aRunThatGoesOnKeepsItsRecord() {
        bench.commit([
            .init(
                key: [],
                operation: .put(
                    SystemKeys.units + Self.run.utf8, DesiredUnitRecord(text: "a").encoded))
        ])
        bind(Self.run)
        bind("shop:web.service")
        bench.run(3)
        #expect(units == [Self.run, "shop:web.service"])
    }
}
