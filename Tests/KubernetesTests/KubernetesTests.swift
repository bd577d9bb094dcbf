import Testing
import UnitFiles
import YAML

@testable import Kubernetes

/// Manifests to units and back: nothing is lost, and what cannot come along is named.
@Suite struct KubernetesTests {
    private static func units(_ text: String) -> Manifests.Imported {
        Manifests.units(from: Array(text.utf8))
    }

    private static func text(_ units: [Manifests.Unit]) -> String {
        units.map { "### \($0.name)\n\($0.text)" }.joined(separator: "\n")
    }

    @Test func theCorpusIsThere() { #expect(Corpus.manifests.count >= 25) }

    @Test(arguments: Corpus.manifests)
    func manifestsComeBackAsTheyWere(_ name: String) throws {
        let bytes = try #require(Corpus.read("Corpus/\(name)"))
        let imported = Manifests.units(from: bytes)
        #expect(imported.faults == [])
        let exported = Manifests.manifests(of: imported.units)
        #expect(exported.refused == [])
        let before = try YAML.documents(bytes).map(\.plainly).sorted()
        let after = try YAML.documents(exported.manifests).map(\.plainly).sorted()
        #expect(before == after)
        #expect(manifestComplaint(bytes) == nil)
    }

    @Test(arguments: Corpus.manifests)
    func unitsAreAsExpected(_ name: String) throws {
        let bytes = try #require(Corpus.read("Corpus/\(name)"))
        let found = Array(Self.text(Manifests.units(from: bytes).units).utf8)
        let golden = Corpus.expected("Corpus/\(name.dropLast(".yaml".count)).units", found)
        #expect(
            golden.map { String(decoding: $0, as: UTF8.self) }
                == String(decoding: found, as: UTF8.self))
    }

    // MARK: What is refused

    private static func pod(_ container: String = "", spec: String = "", top: String = "") -> String
    {
        """
        apiVersion: v1
        kind: Pod
        metadata: {name: a}
        \(top)
        spec:
          \(spec)
          containers:
          - name: a
            image: b
            \(container)
        """
    }

    @Test(arguments: [
        (
            pod(spec: "restartpolicy: Never"),
            "line 6: 'spec.restartpolicy' is not supported; did you mean 'restartPolicy'?"
        ),
        (
            pod("env: [{name: PORT, value: 80}]"),
            "line 10: 'spec.containers[0].env[0].value' must be a string: put it in quotes"
        ),
        (
            pod("ports: [{containerPort: http}]"),
            "line 10: 'spec.containers[0].ports[0].containerPort' must be a non-negative integer"
        ),
        (
            pod("resources: {limits: {memory: lots}}"),
            "line 10: 'spec.containers[0].resources.limits.memory' must be a memory size, such as '512Mi' or '2G'"
        ),
        (
            pod("resources: {limits: {nvidia.com/gpu: 1}}"),
            "line 10: 'spec.containers[0].resources.limits.nvidia.com/gpu' is not supported"
        ),
        (
            "apiVersion: v1\nkind: Pod\nmetadata: {name: a, labels: {&app : b}}",
            "line 3: invalid key '' in 'metadata.labels': expected a name without '='"
        ),
        (
            pod(spec: "nodeSelector: {a=b: c}"),
            "line 6: invalid key 'a=b' in 'spec.nodeSelector': expected a name without '='"
        ),
        (pod("volumeMounts: [{name: x, mountPath: /x}]"), "line 8: volume 'x' not found"),
        (
            pod(spec: "volumes: [{name: x, nfs: {server: s, path: /}}]"),
            "line 6: 'spec.volumes[0].nfs' is not supported: mount it with a separate unit and use 'hostPath'"
        ),
        (
            pod("securityContext: {runAsNonRoot: true, runAsUser: 0}"),
            "line 8: container 'a': 'runAsNonRoot' requires a non-zero 'runAsUser'"
        ),
        (
            pod("livenessProbe: {httpGet: {path: /, port: web}}"),
            "line 8: container 'a': 'livenessProbe' needs exactly one handler, with a command or a known port"
        ),
        (
            "apiVersion: example.com/v1\nkind: Deployment\nmetadata: {name: a}\n",
            "line 2: unsupported apiVersion 'example.com/v1' for Deployment: use 'apps/v1'"
        ),
        ("- a", "line 1: the manifest must be a mapping"),
        ("", "the file contains no manifests"),
        ("a: b: c", "line 1: mapping values are not allowed in this context"),
    ])
    func whatIsNotSupportedIsNamed(_ manifest: String, _ complaint: String) {
        let imported = Self.units(manifest)
        #expect(imported.units.isEmpty)
        #expect(imported.faults.map(\.description).contains(complaint), "\(imported.faults)")
    }

    @Test(arguments: [
        pod("resources: {limits: {cpu: 16}}"), pod("resources: {limits: {cpu: 1024}}"),
        pod(spec: #"dnsConfig: {searches: ["\u0301"]}"#),
        pod(
            #"volumeMounts: [{name: x, mountPath: "/\u00e9\u0600", subPath: sub}]"#,
            spec: #"volumes: [{name: x, hostPath: {path: "/caf\u00e9"}}]"#),
    ])
    func largeNumbersAndAccentsComeBack(_ manifest: String) {
        #expect(Self.units(manifest).faults == [])
        #expect(manifestComplaint(Array(manifest.utf8)) == nil)
    }

    @Test func whatDoesNothingHereIsSaid() {
        let remarks = Self.units(Self.pod(spec: "enableServiceLinks: false")).remarks
        #expect(
            remarks.map(\.description) == [
                "line 6: 'spec.enableServiceLinks' has no effect; it is preserved for export"
            ])
    }

    // MARK: Units that somebody wrote

    private static let handwritten = """
        [Unit]
        Description=Shop
        After=network-online.target

        [Service]
        Restart=always
        ExecStartPre=-/usr/bin/podman rm -f shop
        ExecStart=/usr/bin/podman run --rm --name shop -p 8080:80 -v /srv/shop:/data:ro \\
          -e COLOUR=green example/shop:3 --fast
        ExecStop=/usr/bin/podman stop shop

        [X-Martlet]
        Count=3
        Memory=64M
        Ports=8080
        Health=8080 http:/healthz
        Update=2
        """

    @Test func aServiceOfPodmanIsADeployment() throws {
        let unit = Manifests.Unit(try UnitName("shop@.service"), Self.handwritten)
        let exported = Manifests.manifests(of: [unit])
        #expect(exported.refused == [])
        let manifest = try #require(try YAML.documents(exported.manifests).first)
        #expect(manifest["spec"]?["replicas"]?.plain == .integer(3))
        let wanted = try YAML.documents(
            Array(
                """
                name: shop
                image: example/shop:3
                args: [--fast]
                env: [{name: COLOUR, value: green}]
                ports: [{containerPort: 80, hostPort: 8080}]
                resources: {requests: {memory: 64Mi}}
                readinessProbe: {httpGet: {path: /healthz, port: 80}}
                volumeMounts: [{name: volume-1, mountPath: /data, readOnly: true}]
                """.utf8))
        let containers = manifest["spec"]?["template"]?["spec"]?["containers"]
        #expect(containers?.plainly == YAML.list(wanted).plainly)
        #expect(manifestComplaint(exported.manifests) == nil)
    }

    @Test(arguments: [
        (
            "web.service", "[Service]\nExecStart=/usr/bin/web\n",
            "the unit does not run a podman container"
        ),
        ("a.timer", "[Timer]\nOnBootSec=1\n", "the unit does not run a podman container"),
        (
            "a.service", "[Service]\nExecStart=podman run --ulimit=nofile=9 b\n",
            "line 2: '--ulimit=nofile=9' has no equivalent in Kubernetes"
        ),
        (
            "a.service", "[Service]\nExecStart=podman run b\nProtectHome=yes\n",
            "line 3: 'ProtectHome=yes' has no equivalent in Kubernetes"
        ),
        (
            "a.service", "[Service]\nExecStart=podman run b $ARGS\n",
            "the argument '$ARGS' has no equivalent in Kubernetes"
        ),
        (
            "a@3.service", "[Service]\nExecStart=podman run b\n",
            "the unit is an instance of a template: export 'a@.service' instead"
        ),
    ])
    func whatKubernetesHasNoWordForStays(_ name: String, _ text: String, _ complaint: String) throws
    {
        let unit = Manifests.Unit(try UnitName(name), text)
        let refused = Manifests.manifests(of: [unit])
        #expect(refused.manifests.isEmpty)
        #expect(refused.refused.flatMap(\.faults).map(\.description) == [complaint])
        // Unless it is said to go to the nodes' own systemd; from there it comes back as it was.
        let exported = Manifests.manifests(of: [unit], onHosts: true)
        #expect(exported.refused == [])
        #expect(Manifests.units(from: exported.manifests).units == [unit])
    }

    @Test func aChangedLineIsNotPassedOver() throws {
        let units = Self.units(Self.pod("ports: [{containerPort: 80, hostPort: 8080}]")).units
        let text = units[0].text.replacing("--publish=8080:80", with: "--publish=8081:80")
        let refused = Manifests.manifests(of: [Manifests.Unit(units[0].name, text)]).refused
        #expect(
            refused.first?.faults.first?.message
                == "'--publish=8081:80' is inconsistent with the other settings: expected '--publish=8080:80'"
        )
    }

    // MARK: Times

    @Test(arguments: [
        ("*/5 * * * *", "*-*-* *:0/5:00", "*/5 * * * *"),
        ("30 2 * * *", "*-*-* 2:30:00", "30 2 * * *"),
        ("0 9-17/2 * Jan-jun MON-FRI", "Mon..Fri *-1..6-* 9..17/2:0:00", "0 9-17/2 * 1-6 1-5"),
        ("0 0 */3 * *", "*-*-1/3 0:0:00", "0 0 */3 * *"),
        ("@weekly", "Sun *-*-* 0:0:00", "0 0 * * 0"),
        ("0 0 * * 7", "Sun *-*-* 0:0:00", "0 0 * * 0"),
        ("0 0 * * 0-2", "Sun,Mon..Tue *-*-* 0:0:00", "0 0 * * 0,1-2"),
    ])
    func cronAndSystemdMeanTheSameTimes(_ cron: String, _ calendar: String, _ back: String) {
        #expect(CronSchedule(cron: cron)?.calendar == calendar)
        #expect(CronSchedule(calendar: calendar)?.cron == back)
    }

    @Test(arguments: [
        "", "* * * *", "60 * * * *", "* * 1 * 1", "*/0 * * * *", "5-1 * * * *", "a * * * *",
        "@reboot", "* * * * 1/2", "+5 * * * *",
    ])
    func whatIsNoScheduleIsNone(_ cron: String) { #expect(CronSchedule(cron: cron) == nil) }
}

extension YAML {
    /// What it says, whatever the order of its keys and its quotes.
    fileprivate var plainly: String {
        switch content {
        case .scalar(let text, _): text.debugDescription
        case .list(let items): "[" + items.map(\.plainly).joined(separator: ",") + "]"
        case .map(let entries):
            "{" + entries.map { "\($0.key):\($0.value.plainly)" }.sorted().joined(separator: ",")
                + "}"
        }
    }
}
