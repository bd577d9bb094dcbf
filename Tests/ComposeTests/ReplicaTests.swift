import Compose
import Testing
import UnitFiles

@Suite struct ReplicaTests {
    private let volumes = "volumes: {data: , other: }"

    private func web(_ keys: String, running: [String] = []) throws -> Converted {
        var inputs = ComposeConversion.Inputs()
        inputs.unitsWithData = Set(try running.map { try UnitName("shop:\($0).service") })
        return try Converted(web: keys, volumes, inputs: inputs)
    }

    @Test(arguments: [
        "restart: always", "command: work", "ports: ['1:1']", "container_name: a",
        "volumes: ['data:/a']", "volumes: [/a]", "volumes: ['/srv/a:/a', /b]",
        "volumes: ['data:/a'], x-martlet: {domains: [a.org]}, ports: ['80:80']",
        "volumes: ['data:/a'], deploy: {update_config: {order: start-first}}",
        "healthcheck: {test: curl web}", "deploy: {placement: {max_replicas_per_node: 1}}",
    ])
    func onlyTheCountDependsOnTheReplicas(keys: String) throws {
        let units = try (1...3).map { try web("scale: \($0), \(keys)").unit() }
        for (index, unit) in units.enumerated() {
            #expect(unit.name.description == "shop:web@.service")
            #expect(unit.text.replacing("Count=\(index + 1)", with: "Count=1") == units[0].text)
        }
    }

    @Test(arguments: [
        ("", [], "web"), ("scale: 1", [], "web@"), ("scale: 1, ports: ['1:1']", [], "web"),
        ("scale: 1", ["web"], "web"), ("", ["web@"], "web@"), ("", ["web", "web@"], "web"),
        ("scale: 2", ["web"], "web@"),
        ("deploy: {update_config: {order: start-first}}", ["web"], "web@"),
        ("deploy: {update_config: {order: start-first}}, ports: ['1:1']", ["web"], "web"),
    ])
    func aServiceWithDataKeepsItsUnitUnlessItNeedsASecondContainer(
        keys: String, running: [String], name: String
    ) throws {
        let unit = try web("volumes: ['data:/a', /b], \(keys)", running: running).unit()
        #expect(unit.name.description == "shop:\(name).service")
        let first = unit.name.isTemplate ? unit.name.instance(1) : unit.name
        let kept = UnitSpec(unit.text, of: unit.name).volumes.map { $0.resolved(for: first).name }
        #expect(kept == ["shop_data", "shop..web.b-1"])
    }

    @Test(arguments: [
        ("volumes: ['data:/a']", 1), ("volumes: ['data:/a', /b]", 1), ("volumes: ['/srv/a:/a']", 1),
        ("volumes: ['data:/a'], x-martlet: {MachineID: m1}", 1), ("scale: 3", 1),
        ("volumes: [/b]", 0), ("volumes: ['data:/a'], ports: ['1:1']", 0),
        ("volumes: ['data:/a'], x-martlet: {Exclusive: true}", 0),
    ])
    func startFirstIsObeyedOrReported(keys: String, surplus: Int) throws {
        let converted = try web("deploy: {update_config: {order: start-first}}, \(keys)")
        let unit = try converted.unit()
        #expect(UnitSpec(unit.text, of: unit.name).surplus == surplus)
        #expect(converted.conversion.warnings.count == 1 - surplus, "\(converted.messages)")
    }

    @Test(arguments: [
        ("scale: 1", 1), ("scale: 2", 1), ("scale: 3", 0),
        ("scale: 3, deploy: {update_config: {monitor: 5s}}", 1),
        ("scale: 3, deploy: {update_config: {parallelism: 2}}", 2),
        ("scale: 1, volumes: ['data:/a']", 0), ("scale: 2, volumes: ['data:/a']", 0),
    ])
    func byDefaultOnlyFewReplicasWithoutDataGetAnAdditionalOne(keys: String, surplus: Int) throws {
        let unit = try web("x-martlet: {domains: [a.org]}, \(keys)").unit()
        #expect(UnitSpec(unit.text, of: unit.name).surplus == surplus)
    }

    @Test func aWrittenMountIsSharedWithStartFirst() throws {
        let unit = try Converted(
            web: "volumes: ['./x:/a'], deploy: {update_config: {order: start-first}}",
            files: ["x/a": ""],
            inputs: .init(
                volumes: [UnitVolume(.podman, "shop.x")],
                latentVolumes: [UnitVolume(.podman, "shop.x")])
        ).unit()
        #expect(UnitSpec(unit.text, of: unit.name).withLatentVolumes.surplus == 1)
    }

    @Test(arguments: [
        ("restart: always", "start-first'"), ("volumes: ['data:/a']", "(never for a database)"),
        ("ports: ['1:1']", "needs two machines"), ("scale: 2", "parallelism'"),
        ("volumes: ['data:/a'], ports: ['1:1']", nil), ("volumes: [/a]", nil),
    ])
    func theRemedyForAnOutageFitsTheService(keys: String, ending: String?) throws {
        let remedy = try web(keys).unit().remedy
        #expect(remedy.map { String($0.suffix(ending?.count ?? 0)) } == ending)
    }

    @Test func servicesOfOneImageWithSeparateDataArePeers() throws {
        let converted = try Converted(
            """
            services:
              a: {image: etcd, volumes: ['data:/a']}
              b: {image: etcd, volumes: ['other:/a']}
              tool: {image: etcd, volumes: [/a]}
            \(volumes)
            """)
        #expect(converted.conversion.units.map(\.peers) == [["b"], ["a"], []])
    }
}
