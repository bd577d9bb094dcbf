import Compose
import Testing
import UnitFiles

@Suite struct RunTests {
    private func file(_ converted: Converted, _ edit: (inout ComposeRun) -> Void = { _ in }) throws
        -> (text: String, spec: UnitSpec)
    {
        var run = ComposeRun("web")
        edit(&run)
        let unit = try converted.project.convert(run, ComposeConversion.Inputs())
        return (unit.text, UnitSpec(unit.text, of: unit.name))
    }

    @Test func aRunIsOneAttemptWithoutTraffic() throws {
        let converted = try Converted(
            web: "ports: ['81:80'], restart: always, healthcheck: {test: 'true'}, secrets: [key], "
                + "deploy: {replicas: 3, placement: {constraints: [node.labels.a == b]}}, "
                + "post_start: [{command: hook}], "
                + "x-martlet: {domains: [shop.example.org], Exclusive: true, Service: {Nice: 5}}",
            "secrets: {key: {file: key}}", files: ["key": "k"])
        let (text, spec) = try file(converted)
        #expect(spec.isJob && spec.ports.isEmpty && !spec.isExclusive && spec.secrets == ["key"])
        for line in ["Retry=attempts=0", "MachineMetadata=a=b", "Nice=5"] {
            #expect(text.contains("\n\(line)\n"), "\(text)")
        }
        for word in ["X-Service", "Publi", "Count", "HealthCmd", "hook", "Restart=", "HostName"] {
            #expect(!text.contains(word), "\(text)")
        }
    }

    @Test func aScheduledServiceRunsAtOnce() throws {
        let (_, spec) = try file(Converted(web: "x-martlet: {schedule: '0 3 * * *'}"))
        #expect(spec.isJob && spec.schedule == nil)
    }

    @Test func itSharesOnlyTheVolumesThatHaveNames() throws {
        let (keys, rest) = ("volumes: ['data:/data', /cache]", "volumes: {data: }")
        let (text, spec) = try file(Converted(web: keys, rest))
        #expect(spec.volumes.map(\.name) == ["shop_data"] && spec.keepsData)
        #expect(text.contains("\nVolume=/cache\n"))
        let global = try file(Converted(web: keys + ", deploy: {mode: global}", rest)).spec
        #expect(!global.isGlobal && !global.keepsData)
    }

    @Test func optionsOverrideTheFile() throws {
        let converted = try Converted(web: "command: serve, user: app, environment: {A: a, B: b}")
        #expect(try file(converted).text.contains("\nExec=serve\n"))
        #expect(try !file(converted) { $0.entrypoint = "sh -c" }.text.contains("Exec="))
        let (text, _) = try file(converted) {
            ($0.command, $0.user, $0.directory) = (["echo", "$A"], "root", "/x")
            $0.environment = ["A=1=2"]
        }
        for line in [
            "Exec=echo $$A", "User=root", "WorkingDir=/x", "Environment=A=1=2", "Environment=B=b",
        ] {
            #expect(text.contains("\n\(line)\n"), "\(text)")
        }
    }

    @Test func dependenciesAreFoundThroughOthers() throws {
        let converted = try Converted(
            web: "depends_on: [api]",
            "  api: {image: a, depends_on: [db]}\n  db: {image: d}\n  x: {image: x}")
        #expect(converted.project.dependencies(of: "web") == ["db", "api"])
    }

    @Test func scaleOverridesTheFile() throws {
        var request = ComposeRequest()
        request.scale = ["web": 3]
        try Converted("services: {web: {image: a, scale: 2}}", request: request).expect("Count=3")
        #expect(
            refusal { try Converted("services: {db: {image: a}}", request: request) }
                == "there is no service 'web' to scale")
    }
}
