import Compose
import Testing
import UnitFiles

@Suite struct IngressKeyTests {
    @Test(arguments: [
        (
            "x-martlet: {domains: [{domain: a.org/api, strip_prefix: true, allow: [10.0.0.0/8, '::1'], timeout: 90s}]}",
            "Domain=a.org/api allow=10.0.0.0/8 allow=::1 timeout=90s strip-prefix=true"
        ),
        (
            "ports: ['3000:3000', '2222:22'], x-martlet: {domains: [a.org], ports: ['2222:22']}",
            "Port=3000 | [X-Service port-22] | IngressPort=2222 | !PublishPort=2222 | !Public=2222"
        ),
        (
            "x-martlet: {ports: [53/udp, {target: 25, proxy_protocol: true}]}",
            "Port=25 | Check=tcp | CheckInterval=5s | IngressPort=25 proxy-protocol=true | Protocol=udp | IngressPort=53"
        ),
    ])
    func aKeyBecomesSettings(keys: String, lines: String) throws {
        try Converted(web: keys).expect(lines)
    }

    @Test(arguments: [
        ("domains: [{domain: a.org, stripprefix: true}]", "did you mean 'strip_prefix'?"),
        ("domains: [{domain: a.org, rate_limit: 10}]", "invalid value '10' for 'rate_limit'"),
        ("domains: [{domain: a.org, allow: []}]", "'allow' is empty"),
        ("domains: [{domain: a.org, password: }]", "'password' is empty"),
        ("ports: [{target: 25, allow: }]", "'allow' is empty"),
        ("domains: [{domain: a.org, redirect: 'b.org sticky=yes'}]", "invalid value"),
        ("domains: [{domain: a.org, password: staff}]", "'staff' is not defined"),
        ("ports: ['127.0.0.1:25:25']", "without an address or a range"),
        ("ports: ['22:22']", "SSH server has it"),
    ])
    func whatCannotWorkIsRefusedWithItsLine(keys: String, text: String) {
        let message = refusal { try Converted(web: "x-martlet: {\(keys)}") }
        #expect(message.hasPrefix("compose.yaml:2: ") && message.contains(text), "\(message)")
    }

    @Test func aPasswordIsASecretOfTheProjectThatTheContainerDoesNotGet() throws {
        let converted = try Converted(
            web: "x-martlet: {domains: [{domain: a.org, password: staff}]}",
            "secrets: {staff: {file: staff.txt}}", files: ["staff.txt": "me:x"],
            inputs: ComposeConversion.Inputs(secrets: ["staff": "staff.2"]))
        try converted.expect("Domain=a.org password=staff.2 | !Secret=")
        let unit = try converted.unit()
        #expect(converted.project.secrets.map(\.name) == ["staff"])
        #expect(UnitFile(unit.text).neededSecrets(of: unit.name) == ["staff.2"])
    }

    @Test func aFileOfHashesIsRefusedBeforeItClosesTheDomain() {
        let message = refusal {
            let converted = try Converted(
                web: "x-martlet: {domains: [{domain: a.org, password: staff}]}",
                "secrets: {staff: {file: staff.txt}}", files: ["staff.txt": "me:$apr1$x$y"])
            _ = try converted.project.content(of: converted.project.secrets[0])
            return converted
        }
        #expect(message.hasPrefix("compose.yaml:3: the secret 'staff' has a hash on line 1"))
    }

    @Test(arguments: [
        (
            [
                "http.routers.a.rule=(Host(`a.org`) || Host(`www.a.org`))",
                "http.routers.a.middlewares=www@docker, https",
                "http.middlewares.www.redirectregex.replacement=https://a.org/$${1}",
                "http.middlewares.https.redirectScheme.scheme=https",
                "http.services.a.loadBalancer.server.port=8080",
            ], "{domains: [a.org, {domain: www.a.org, redirect: a.org}], port: 8080}", ""
        ),
        (
            [
                "http.routers.a.rule=Host(`a.org`) && PathPrefix(`/api`)",
                "http.routers.a.middlewares=strip,lan,slow,zip,sts,sso",
                "http.middlewares.strip.stripprefix.prefixes=/api",
                "http.middlewares.lan.ipallowlist.sourcerange=10.0.0.0/8, ::1",
                "http.middlewares.slow.ratelimit.average=5", "http.middlewares.zip.compress=true",
                "http.middlewares.sts.headers.stsSeconds=60",
                "http.middlewares.sso.forwardauth.address=http://sso",
            ],
            #"{domains: [{domain: a.org/api, strip_prefix: true, allow: ["10.0.0.0/8", "::1"], "#
                + "rate_limit: 5/s, compress: true, hsts: 60s}]}",
            "; the middleware 'sso' has no equivalent"
        ),
        (
            [
                "http.routers.a.rule=Host(`a.org`)", "http.routers.b.rule=Host(`a.org`)",
                "http.routers.b.middlewares=auth", "http.middlewares.auth.basicauth.users=me:x",
                "tcp.services.ssh.loadbalancer.server.port=22",
            ], #"{domains: [{domain: a.org, password: SECRET}], ports: ["2222:22"]}"#, ""
        ),
    ])
    func traefiksLabelsGetTheLinesToWrite(labels: [String], options: String, rest: String) throws {
        let keys = "labels: [\(labels.map { "'traefik.\($0)'" }.joined(separator: ", "))]"
        let warnings = try Converted(web: keys).project.warnings.map(\.text)
        #expect(warnings.count == 1)
        #expect(warnings[0].hasSuffix("write 'x-martlet: \(options)' in the service" + rest))
        let advised = try Converted(
            web: "\(keys), x-martlet: \(options)", "secrets: {SECRET: {external: true}}")
        #expect(advised.project.warnings.isEmpty && advised.conversion.warnings.isEmpty)
    }
}
