import Compose
import Testing

/// What is written for Docker's behaviour. Tests/Rig/compose_behavior.py shows that it has that effect.
@Suite struct DockerTests {
    @Test(arguments: [
        ("init: true", "Sysctl=net.ipv4.ip_unprivileged_port_start=0"),
        ("network_mode: none", "Sysctl=net.ipv4.ip_unprivileged_port_start=0"),
        ("network_mode: host", "!Sysctl="),
        (
            "sysctls: [net.ipv4.ip_unprivileged_port_start=80]",
            "Sysctl=net.ipv4.ip_unprivileged_port_start=80 | !Sysctl=net.ipv4.ip_unprivileged_port_start=0"
        ),
        (#"environment: {A: "$$B%\r\n"}"#, #"Environment="A=$B%%\x0d\x0a" | PodmanArgs=--env=A"#),
        ("logging: {options: {max-size: 1m, max-file: '2'}}", "MaxSize=1048576 | MaxFiles=2"),
        ("tmpfs: /a", "Tmpfs=/a:noexec,notmpcopyup"),
        ("tmpfs: '/a:exec,size=1m'", "Tmpfs=/a:exec,size=1m,notmpcopyup"),
        (
            "tmpfs: '/a:uid=1,ro'",
            #"PodmanArgs="--mount=type=tmpfs,destination=/a,\"tmpfs-size=50%%,uid=1\",ro,noexec,notmpcopyup""#
        ),
    ])
    func aKeyBecomesSettings(keys: String, lines: String) throws {
        try Converted(web: keys).expect(lines)
    }

    @Test(arguments: [
        ("environment: {UMASK: 022}", #"022 in 'UMASK' becomes 18, as in Docker; write "022""#),
        ("command: [run, 1.10]", "1.10 in 'command' becomes 1.1"),
        (
            "labels: ['traefik.http.routers.a.rule=Host(`a.org`) && Path(`/b`)']",
            "the project has no Traefik; write 'x-martlet: {domains: [a.org]}'"
        ),
        ("environment: [VIRTUAL_HOST=a.org]", "write 'x-martlet: {domains: [a.org]}'"),
        ("x-ports: ['a.org:8080/https']", "write 'x-martlet: {domains: [a.org]}'"),
        (
            "deploy: {x-martlet: {domains: [a.org]}}",
            "within 'deploy'; move it directly below 'web'"
        ),
        (
            "volumes: [{type: volume, source: data, target: /a, x-martlet: {standby: 1m}}]",
            "move it to 'data' in the top-level 'volumes'"
        ),
        ("x-marlet: {domains: [a.org]}", "'x-marlet' has no effect; did you mean 'x-martlet'?"),
        ("expose: [80], restart: 'no'", "'restart: no' has no effect"),
    ])
    func aLikelyMistakeGetsAWarning(keys: String, text: String) throws {
        let converted = try Converted(web: keys, "volumes: {data: {}}")
        let warnings = converted.project.warnings + converted.conversion.warnings
        #expect(warnings.map { $0.line == 2 && $0.text.contains(text) } == [true], "\(warnings)")
    }

    @Test(arguments: [
        ("environment: {A: '022', B: 22, C: 1.5, D: True}, cpus: 0.50", ""),
        ("environment: [UMASK=022], x-market-data: 1", ""),
        ("labels: {traefik.http.routers.a.rule: Host(`a.org`)}", "  proxy: {image: traefik:3}"),
        ("labels: {caddy: a.org}, x-martlet: {domains: [a.org]}", ""),
    ])
    func whatIsMeantGetsNone(keys: String, rest: String) throws {
        #expect(try Converted(web: keys, rest).project.warnings.isEmpty)
    }

    @Test func aLimitIsNamed() {
        let files = (0..<40).map { ("f\($0).yaml", "include: [f\($0 + 1).yaml]") }
        let deep = refusal {
            try Converted("include: [f0.yaml]", files: Dictionary(uniqueKeysWithValues: files))
        }
        #expect(deep.contains("'include' is more than 32 levels deep"), "\(deep)")
        let domains = (0...100).map { "d\($0).test" }.joined(separator: ", ")
        let many = refusal { try Converted(web: "x-martlet: {domains: [\(domains)]}") }
        #expect(many.contains("at most 100 domains"), "\(many)")
    }

}
