import CloudConfig
import Testing

@Suite struct ReadingTests {
    @Test(arguments: [
        ("hostnme: a", true), ("zzzzzz: a", false), ("coreos: {write_files: []}", false),
    ])
    func onlyAKeyThatResemblesAnotherIsMisspelled(body: String, isMisspelled: Bool) {
        #expect(read(body).diagnostics.map(\.isMisspelledKey) == [isMisspelled])
    }

    @Test(
        arguments: [
            ("hostname: my_host_", "invalid host name"), ("hostname: a-", "invalid host name"),
            ("hostname: localhost", "invalid host name"), ("hostname: [a]", "must be a string"),
            ("users: [{name: -a}]", "invalid user"), ("users: [a, a]", "also listed"),
            ("users: [{name: a, sudo: ALL}]", "must be a rule"),
            (#"users: [{name: a, gecos: "a\nb"}]"#, "one line"),
            ("runcmd: [echo a: b]", "quote a command"), ("timezone: ../a", "invalid time zone"),
            ("ca_certs: {trusted: [a]}", "PEM"), ("swap: {size: much}", "must be a size"),
            ("martlet: {scheduler: {rebalance: maybe}}", "true or false"),
            (#"martlet: {registries: [{host: 'a"b'}]}"#, "a registry is"),
            ("martlet: {registries: [{host: a, password-command: b}]}", "'username' is missing"),
            (
                "martlet: {registries: [{host: a, username: a, password: b, password-command: c}]}",
                "not both"
            ),
            ("write_files: /a", "must be a list"),
            ("write_files: [{content: a}]", "'path' is missing"),
            ("write_files: [{path: a}]", "must start with '/'"),
            ("write_files: [{path: /a/../../b}]", "invalid path"),
            ("write_files: [{path: /a/}]", "invalid path"),
            ("write_files: [{path: /a, permissions: 0999}]", "invalid permissions"),
            ("write_files: [{path: /a, owner: 'a b'}]", "invalid owner"),
            ("write_files: [{path: /a, encoding: rot13}]", "unknown encoding"),
            ("write_files: [{path: /a, encoding: b64, content: '%'}]", "cannot be decoded"),
            ("write_files: [{path: /a, encoding: gz+b64, content: AAAA}]", "cannot be decoded"),
            ("write_files: [{path: /a, content: $public_ipv6}]", "no address is known"),
            ("coreos: {units: [{name: ../a.service}]}", "invalid unit name"),
            ("coreos: {units: [{name: web}]}", "invalid unit name"),
            ("coreos: {units: [{name: a.service, command: strat}]}", "did you mean 'start'?"),
            ("coreos: {units: [{name: a.service, enable: maybe}]}", "true or false"),
            ("coreos: {units: [{name: a.service, mask: yes, command: start}]}", "is masked"),
            ("coreos: {units: [{name: a@.service, command: start}]}", "is a template"),
            (
                "coreos: {units: [{name: a.service, drop-ins: [{name: ../b, content: c}]}]}",
                "drop-in"
            ),
            ("martlet: {cluster: {role: boss, members: [10.0.0.1], token: t}}", "member or worker"),
            ("martlet: {cluster: {role: worker, members: [], token: t}}", "'members' must list"),
            ("martlet: {cluster: {role: worker, members: ['a=10.0.0.1:80'], token: t}}", "no port"),
            ("martlet: {cluster: {role: worker, members: [10.0.0.1]}}", "'token' is missing"),
            (
                "martlet: {cluster: {role: worker, members: [10.0.0.1], token: t, ca-key: k}}",
                "must not"
            ),
        ])
    func errors(body: String, words: String) {
        let reading = read(body)
        #expect(reading.config == nil && reading.lines.count == 1, "\(reading.lines)")
        #expect(reading.lines.allSatisfy { $0.hasPrefix("line 2: error: ") && $0.contains(words) })
    }

    @Test(
        arguments: [
            ("hostnme: a", "did you mean 'hostname'?"), ("packages: [a]", "not supported"),
            ("hostname: my_host", "'my-host' is used"), ("users: [{groups: [a]}]", "no 'name'"),
            ("hostname: __NAME__", "placeholder"), ("{hostname: a, hostname: b}", "duplicate key"),
            ("{write_files: [], write-files: []}", "duplicate key"),
            ("ssh_authorized_keys: [ssh-rsa]", "not an SSH public key"),
            (#"ssh_authorized_keys: ["ssh-rsa AAAA a\nb"]"#, "not an SSH public key"),
            ("coreos: {write_files: []}", "it belongs at the top level"),
            ("write_files: [{path: /usr/bin/a}]", "read-only"),
            ("write_files: [{path: /a}, {path: //a}]", "the last wins"),
            ("write_files: [{path: /a, permissions: 420}]", "not as decimal"),
            ("coreos: {units: [{name: a.service, enable: on, content: x}]}", "no [Install]"),
            ("coreos: {units: [{name: a.network, command: start}]}", "do not apply"),
            ("coreos: {units: [{name: static.network, content: x}]}", "'10-static.network'"),
            ("coreos: {units: [{name: a.timer}, {name: a.timer}]}", "merged"),
            ("coreos: {units: [{name: a.service, drop-ins: [{content: a}]}]}", "without 'name'"),
            ("martlet: {update: {proxy: 'http://u:p@proxy:31x'}}", "the port in 'proxy' is not"),
            ("mounts: [[sdb, /data]]", "whose root is read-only"),
            (
                "write_files: [{path: /etc/martlet/kernel-arguments, content: panic=0}]",
                "'panic' is reserved"
            ),
            (
                "ca_certs: {trusted: '-----BEGIN CERTIFICATE----- MAQCAQ== -----END CERTIFICATE-----'}",
                "is damaged"
            ),
            (
                "ca_certs: {trusted: '-----BEGIN CERTIFICATE----- MAICBQ== -----END CERTIFICATE-----'}",
                "is damaged"
            ),
            ("mounts: [[sdb, /mnt/b, btrfs]]", "cannot mount the type 'btrfs'"),
            (#"coreos: {units: [{name: a.mount, content: "[Mount]\nType=zfs"}]}"#, "cannot mount"),
            (
                "write_files: [{path: /etc/resolv.conf, content: nameserver 192.0.2.1}]",
                "dns-upstream"
            ),
            ("write_files: [{path: /etc/systemd/resolved.conf.d/a.conf}]", "dns-upstream"),
            ("write_files: [{path: /etc/docker/daemon.json}]", "'martlet.registries'"),
            ("write_files: [{path: /etc/coreos/update.conf}]", "'coreos.update'"),
            ("write_files: [{path: /etc/ssl/certs/a.pem}]", "'ca_certs.trusted'"),
            ("write_files: [{path: /etc/environment, content: HTTP_PROXY=a}]", "'martlet.proxy'"),
            (
                #"write_files: [{path: /run/systemd/system/fleet.service.d/a.conf, content: "[Service]\nEnvironment=FLEET_METADATA=a=b"}]"#,
                "'coreos.fleet'"
            ),
        ])
    func warnings(body: String, words: String) {
        let reading = read(body)
        #expect(reading.config != nil && reading.lines.count == 1, "\(reading.lines)")
        #expect(
            reading.lines.allSatisfy { $0.hasPrefix("line 2: warning: ") && $0.contains(words) })
    }

    @Test(
        arguments: [
            ("", "is empty"), ("hostname: a", "first line must be"),
            ("#cloud-config\na: \u{1B}", "line 2: error: a control character"),
            ("#cloud-config\na:\n\tb: 1", "not tabs"),
            ("#cloud-config\na:\u{A0}1\nb: 2", "no-break space"),
            ("#cloud-config\na: 1\n---\nb: 2", "line 4: error: a second YAML document"),
        ])
    func textsThatAreNoCloudConfig(text: String, words: String) {
        let reading = Reading(Array(text.utf8), variables: addresses)
        #expect(reading.config == nil && reading.lines[0].contains(words))
    }

    @Test func allMistakesAreReportedInLineOrder() {
        let reading = read(
            "coreos:\n  units:\n    - name: a\nwrite_files:\n  - path: b\nhostname: _\nx: 1")
        #expect(reading.diagnostics.map(\.line) == [4, 6, 7, 8])
    }

    @Test func anErrorBeyondTheMessageLimitStillCounts() {
        let keys = (0..<2 * Limits.diagnostics).map { "key\($0): 1\n" }.joined()
        let reading = read(keys + "hostname: _")
        #expect(reading.config == nil && reading.diagnostics.count == Limits.diagnostics + 1)
    }

    @Test(arguments: [
        "mounts: [['192.0.2.5:/a', /mnt/a, nfs], [sdb, /mnt/b, xfs], [sdc, /mnt/c]]",
        "write_files: [{path: /etc/resolv.conf, content: nameserver 127.0.0.1}]",
    ])
    func whatTakesEffectHasNoWarning(body: String) { #expect(read(body).lines == []) }

    @Test func aliasesCannotMultiplyTheContent() {
        let item = "  - &a {path: /a, content: \(String(repeating: "x", count: 1 << 20))}\n"
        let reading = read("write_files:\n" + item + String(repeating: "  - *a\n", count: 40))
        #expect(
            reading.config == nil && reading.lines.contains { $0.contains("expanding aliases") })
    }

    @Test(arguments: ["0644", "'0644'", "644", "0o644", "\"00644\""])
    func permissionsAreOctal(text: String) {
        #expect(
            read("write_files: [{path: /a, permissions: \(text)}]").config?.files[0].mode == 0o644)
    }

    @Test(
        arguments: [
            ("$private_ipv4:80 $public_ipv4$public_ipv4", "192.0.2.10:80 192.0.2.20192.0.2.20"),
            (#"\$private_ipv4 \$a"#, #"$private_ipv4 \$a"#),
            ("${private_ipv4} $private_ipv4x $$ $", "${private_ipv4} $private_ipv4x $$ $"),
        ])
    func substitution(text: String, result: String) {
        let reading = read("# $public_ipv6\nwrite_files: [{path: /a, content: '\(text)'}]")
        #expect(reading.config?.files[0].content == Array(result.utf8))
    }

    @Test func variablesComeFromTheInterfaces() {
        let both = Variables(addresses: ["169.254.0.9", "198.51.100.7", "172.16.0.2"]).values
        #expect(both == [.privateIPv4: "172.16.0.2", .publicIPv4: "198.51.100.7"])
        #expect(Variables(addresses: ["10.0.0.1"]).values[.publicIPv4] == "10.0.0.1")
    }

    @Test(
        arguments: [
            "token: *s3cret", "token: !s3cret x", "token:s3cret", "token: s3cret word",
            "token: [s3cret]", "token s3cret", "ca-key: {a: s3cret}",
        ])
    func messagesHoldNoSecret(entry: String) {
        let reading = read("martlet: {cluster: {role: member, \(entry)}}")
        #expect(reading.config == nil && !reading.lines.joined().contains("s3cret"))
    }
}
