import Compose
import Testing
import UnitFiles

@Suite struct KeyTests {
    static let settings: [(String, String)] = [
        (
            "restart: always",
            "Count=1 | Update=surge=1 | Port=none | Check=none | Pace=quick | !Restart="
        ),
        ("expose: [8080]", "Port=8080 | Check=none | !Public= | !PublishPort="),
        (
            "ports: ['8080:80', '53:53/udp']",
            "PublishPort=8080:80 | PublishPort=53:53/udp | !Public= | !Update="
        ),
        (
            "ports: ['127.0.0.1:81:80', '[::1]:81:80']",
            "PublishPort=127.0.0.1:81:80 | PublishPort=[::1]:81:80 | !Public="
        ),
        ("ports: ['0.0.0.0:70-71:80-81']", "PublishPort=70-71:80-81 | Public=70-71"),
        ("ports: [{target: 80, published: 90-95}]", "PublishPort=90:80"),
        ("ports: ['81:80', '80:8080']", "Port=none"),
        (
            "network_mode: host, ports: ['1:80']",
            "Network=host | PublishPort=80:80/tcp | !Public= | !HostName="
        ),
        ("network_mode: none", "Network=none | Port=none | !Annotation="),
        ("expose: [4001]", "Annotation=martlet.loopback=own"),
        (
            "annotations: {martlet.loopback: cluster}",
            "Annotation=martlet.loopback=cluster | !Annotation=martlet.loopback=own"
        ),
        ("networks: {default: {aliases: [DB.internal.shop]}}", "Name=db--internal--shop"),
        ("hostname: mail.example.org", "Name=mail--example--org"),
        ("hostname: a.org, x-martlet: {domains: [a.org/b]}", "HostName=a.org | !Name="),
        ("networks: {default: {aliases: [a..b, web.svc.martlet]}}", "!Name="),
        (
            "environment: {B: 1.10, A: no, C: }",
            "Environment=A=no\nEnvironment=B=1.1 | !Environment=C="
        ),
        ("user: ':'", "!User="),
        ("entrypoint: ''", #"Entrypoint=[""]"#),
        ("user: '1:2', working_dir: /a b", #"User=1:2 | PodmanArgs="--workdir=/a b""#),
        (
            "init: true, read_only: true, tty: true",
            "RunInit=true | ReadOnly=true | PodmanArgs=--tty"
        ),
        (
            "stop_grace_period: 1m30s, stop_signal: INT",
            "StopTimeout=90 | TimeoutStopSec=120 | StopSignal=INT"
        ),
        ("cap_drop: [ALL], cap_add: [CHOWN]", "DropCapability=ALL | AddCapability=CHOWN"),
        ("security_opt: ['no-new-privileges:true']", "NoNewPrivileges=true"),
        (
            "ulimits: {nofile: {soft: 1, hard: 2}, memlock: -1}",
            "Ulimit=nofile=1:2 | Ulimit=memlock=-1:-1"
        ),
        (
            "mem_limit: 1g, memswap_limit: 1.5g, cpus: 0.5",
            "MemoryMax=1024M | MemorySwapMax=512M | CPUQuota=50%"
        ),
        ("deploy: {resources: {reservations: {cpus: 2, memory: 1m}}}", "CPU=2000m | Memory=1M"),
        ("deploy: {mode: global}", "Global=yes | !Count="),
        (
            "deploy: {replicas: 4, update_config: {parallelism: 2, delay: 5s}}",
            "Count=4 | Update=parallel=2 surge=2 healthy=5s"
        ),
        ("deploy: {update_config: {order: stop-first}}", "!Update="),
        (
            "deploy: {placement: {constraints: [node.labels.a != b, node.hostname==m1]}}",
            "MachineMetadata=a!=b | MachineID=m1"
        ),
        (
            "",
            "EnvironmentFile=-/usr/lib/martlet/compose/environment | !Environment=CONTAINERS_CONF"
        ),
        ("scale: 2, ports: ['80:80']", "Conflicts=web@*.service"),
        (
            "healthcheck: {test: [CMD, a, b c], interval: 1m}",
            #"HealthCmd=["a","b c"] | HealthInterval=60s | Check=container | HealthOnFailure=none"#
        ),
        ("healthcheck: {test: [CMD, /check]}", "HealthCmd=CMD /check"),
        ("healthcheck: {test: a $$B}", #"HealthCmd=["CMD-SHELL","a $$B"]"#),
        ("healthcheck: {disable: true}", "PodmanArgs=--no-healthcheck | Check=none"),
        ("command: migrate", "Restart=on-failure | RemainAfterExit=yes | !Update="),
        ("command: serve, expose: [80]", "!RemainAfterExit="),
        (
            "container_name: shop_web",
            "Name=shop_web | AddHost=shop_web:${MARTLET_CONTAINER_ADDRESS} | !ContainerName="
        ),
        (
            "post_start: [{command: [a, ';'], user: root}]",
            #"ExecStartPost=/usr/bin/podman exec --user=root shop_web-%i a \;"#
        ),
        (
            "x-martlet: {schedule: 30 3 * * 1}",
            "Schedule=Mon *-*-* 3:30:00 | !Count= | ![X-Service]"
        ),
        (
            "x-martlet: {domains: [a.example.org]}, ports: ['80:3000']",
            "Port=3000 | Domain=a.example.org | Check=tcp | !Public="
        ),
        (
            "x-martlet: {port: 1, domains: [a.org, {domain: a.org/b, port: 2}]}",
            "Name=web-2\nPort=2 | Domain=a.org/b"
        ),
        (
            "x-martlet: {spread: zone, Pack: true, Update: canary=1, Service: {Nice: 5}}",
            "Spread=zone | Pack=yes | Update=surge=1 canary=1 | Nice=5"
        ),
    ]

    /// Without `[X-Lifecycle]`, a unit is as release 0.2 wrote it.
    @Test(arguments: [
        ("restart: always", "move never", "move never"),
        ("deploy: {replicas: 2}", "copy never", "copy never"),
        ("x-martlet: {domains: [a.org]}", "copy never", "copy never"),
        ("deploy: {update_config: {order: start-first}}", "copy never", "move never"),
        (
            "deploy: {replicas: 2, update_config: {order: stop-first}}, x-martlet: {domains: [a.org]}",
            "move never", "move never"
        ),
        ("command: seed", "inPlace onExit", "move onSuccess"),
        ("restart: 'no'", "inPlace onExit", "move onSuccess"),
        ("x-martlet: {overlap: true, ends: on-success}", "copy onSuccess", "move never"),
    ])
    func aServiceSaysWhatItIs(keys: String, stated: String, inferred: String) throws {
        let unit = try Converted(web: keys).unit()
        let released = unit.text.split(separator: "\n\n").filter { !$0.hasPrefix("[X-Lifecycle]") }
        let found = [unit.text, released.joined(separator: "\n\n")].map {
            UnitSpec($0, of: unit.name).lifecycle
        }
        #expect(found.map { "\($0.trial) \($0.ending)" } == [stated, inferred])
    }

    @Test(arguments: settings) func aKeyBecomesSettings(keys: String, lines: String) throws {
        try Converted(web: keys).expect(lines)
    }

    static let warnings: [(String, String)] = [
        ("mac_address: a", "service 'web': 'mac_address' has no effect"),
        ("ports: [80]", "service 'web': port 80 is not published"),
        ("command: a && b", "'command' ends before its '&'"),
        ("volumes: ['./conf:/a:ro']", "'./conf' is empty or missing"),
        (
            "networks: {default: {ipv4_address: 10.0.0.1}}, dns: 10.0.0.1",
            "service 'web': 10.0.0.1 does not lead to 'web'"
        ),
        ("user: $NOBODY", "the variable NOBODY is not set"),
        (
            "networks: {default: {ipv4_address: 10.0.0.1}}",
            "service 'web': 'ipv4_address' has no effect"
        ),
        ("restart: 'on-failure:3'", "service 'web': the limit on restarts has no effect"),
        ("volumes: ['/var/run/docker.sock:/s']", "service 'web': Docker's socket shows only"),
        (
            "volumes: ['./nginx.conf:/a:ro']",
            "'./nginx.conf' is empty or missing, so an empty folder is mounted"
        ),
    ]

    @Test(arguments: warnings) func whatHasNoEffectIsReportedWithItsLine(keys: String, text: String)
        throws
    {
        #expect(try Converted(web: keys).messages.contains("compose.yaml:2: " + text))
    }

    static let refusals: [(String, String)] = [
        ("port: [80]", "unknown key 'port' in 'web'; did you mean 'ports'?"),
        ("ports: ['70000:80']", "invalid port '70000/tcp'"),
        ("ports: ['1-3:5-6']", "differ in length"),
        ("ports: 80", "expected a list"),
        ("environment: [a: b]", "put it in quotes"),
        ("user: '${U:?who}'", "the variable U is required (who)"),
        ("user: '${'", "write '$$'"),
        (#"command: 'a "b'"#, "is not closed"),
        ("volumes: [data:/data]", "'data' is not defined in the top-level 'volumes'"),
        ("volumes: [':/data']", "is a variable not set?"),
        (#"volumes: ['C:\data:/data']"#, "a path of Windows"),
        ("depends_on: [db]", "depends on 'db', which is not defined"),
        ("depends_on: [web]", "depend on each other: web -> web"),
        ("extends: web", "'extends' is circular"),
        ("env_file: a.env", "'a.env' of 'env_file' does not exist"),
        ("network_mode: 'container:other'", "not of this project"),
        ("provider: {type: a}", "'provider' is not supported"),
        ("healthcheck: {test: [curl, a]}", "CMD or CMD-SHELL"),
        ("x-martlet: {domain: a.org}", "did you mean 'domains'?"),
        ("x-martlet: {domains: [a_b.org]}", "invalid domain 'a_b.org'"),
        ("x-martlet: {domains: [a.org]}, expose: [1, 2]", "it has the ports 1, 2"),
        ("x-martlet: {X-Service: {Check: 'http:/'}}", "Port=none"),
        ("x-martlet: {Count: 2}", "set 'replicas'"),
        ("x-martlet: {Update: revert=yes}", "reverts the whole project"),
        ("x-martlet: {Priority: high}", "invalid priority 'high'"),
        ("x-martlet: {Container: {Hostname: a}}", "did you mean 'HostName'?"),
        (#"x-martlet: {Service: {Nice: "1\nUser=a"}}"#, "expected one line"),
    ]

    @Test(arguments: refusals) func whatCannotWorkIsRefusedWithItsLine(keys: String, text: String) {
        let message = refusal { try Converted(web: keys) }
        #expect(message.hasPrefix("compose.yaml:2: ") && message.contains(text), "\(message)")
    }

    @Test(arguments: [
        ("1d", "24h"), ("1w", "168h"), ("daily", "24h"), ("off", "no"),
        ("keep_days=30", "keep-days=30"),
        ("{interval: 2d, keep: 5}", "interval=48h keep=5"), ("interval=6h", "interval=6h"),
    ])
    func aBackupScheduleIsWrittenAsEveryReleaseReadsIt(_ written: String, _ stored: String) throws {
        try Converted(web: "volumes: ['a:/a']", "volumes: {a: {x-martlet: {backup: \(written)}}}")
            .expect("Backup=\(stored)")
    }

    @Test func anUnknownBackupParameterGetsAValidExample() {
        #expect(
            refusal { try Converted(web: "x-martlet: {backup: {every: 6h}}") }.contains(
                "'interval=6h'"))
    }

    @Test func aVolumesOptionsApplyToItsServices() throws {
        let (keys, volume) = (
            "volumes: ['a:/a'], x-martlet: {backup_command: date +%n}", "volumes: {a: {x-martlet: "
        )
        try Converted(web: keys, volume + "{standby: true, backup: 6h}}}").expect(
            "Standby=yes | Backup=6h | BackupCommand=date +%%n")
        #expect(
            refusal { try Converted(web: keys, volume + "{standby: soon}}}") }.hasPrefix(
                "compose.yaml:3: "))
        #expect(
            refusal { try Converted(web: keys, volume + "{pack: true}}}") }.contains(
                "expected standby or backup"))
    }

    @Test func wordsSurviveTheUnitsSyntax() throws {
        let unit = try Converted(web: #"command: ["", ";", "$$A %i", "\"'\\", "a\nb"]"#).unit()
        let words = UnitWords(try #require(UnitFile(unit.text).value("Container", "Exec"))).texts
        #expect(words == ["", ";", "$$A %%i", #""'\"#, "a\nb"])
    }
}
