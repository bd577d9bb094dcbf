import Base
import CloudConfig
import Foundation
import Testing

/// The keys beyond files and units, and the forms of user data.
@Suite struct DialectTests {
    private func unit(_ name: String, _ body: String) throws -> String {
        try #require(read(body).config?.units.first { $0.name == name }?.content)
    }

    @Test func anchorsAndMergeKeys() throws {
        let plan = try plan(
            read(
                "write_files:\n- &a {path: /a, permissions: 0600, content: x}\n- {<<: [*a, {owner: core}], path: /b}"
            ))
        #expect(plan["/a"] == "600 0:0 x" && plan["/b"] == "600 500:0 x")
    }

    @Test func commandsKeepTheirWordsAndStayOutOfTheUnit() throws {
        let body = #"runcmd: [[echo, "it's $(s3cret)"], 'echo ${HOME} $private_ipv4']"#
        #expect(
            try plan(read(body))[Paths.records + "/scripts/runcmd"]
                == "700 0:0 #!/bin/sh\n'echo' 'it'\\''s $(s3cret)'\necho ${HOME} 192.0.2.10\n")
        #expect(try !unit("martlet-runcmd.service", body).contains("s3cret"))
    }

    @Test func mountsAreUnits() throws {
        #expect(
            try unit(#"mnt-a\x2db.mount"#, "mounts: [[LABEL=data, /mnt/a-b/, ~, 'ro,x=1%']]")
                == "[Mount]\nWhat=/dev/disk/by-label/data\nWhere=/mnt/a-b\nType=auto\nOptions=ro,x=1%%\n"
        )
        #expect(
            try unit("dev-sdb.swap", "mounts: [[sdb, none, swap, sw]]").contains("What=/dev/sdb"))
        #expect(
            try unit("martlet-swap-file.service", "swap: {size: 2G, maxsize: 1M}").contains(
                "--length 1048576 "))
    }

    @Test func appendingIsDoneOnceAndKeepsTheMode() throws {
        let reading = read("write_files: [{path: /a, append: true, content: more}]")
        for present in ["old ", "old more"] {
            let facts = machine {
                $0.files["/a"] = Plan.Entry(
                    path: "/a", content: .file(Array(present.utf8), mode: 0o600))
            }
            #expect(try plan(reading, for: facts)["/a"] == "600 0:0 old more")
        }
    }

    @Test func theEnvironmentKeepsOtherLines() throws {
        let facts = machine {
            $0.variables = addresses
            let content = Plan.Entry.Content.file(
                Array("COREOS_PUBLIC_IPV4=old\n# a\nA=1".utf8), mode: 0o644)
            $0.files[Paths.environment] = Plan.Entry(path: Paths.environment, content: content)
        }
        #expect(
            try plan(read(""), for: facts)[Paths.environment]
                == "644 0:0 COREOS_PUBLIC_IPV4=192.0.2.20\n# a\nA=1\nCOREOS_PRIVATE_IPV4=192.0.2.10\n"
        )
    }

    @Test func aPasswordIsNoArgument() throws {
        let users = try #require(
            read("users: [default, {name: a, passwd: $6$s3cret, groups: [sudo]}]").config?.users)
        let changes = AccountChange.needed(for: users, machine().accounts, createsHomes: true)
        #expect(changes.map(\.program) == ["groupadd", "useradd", "usermod", "chpasswd"])
        #expect(
            changes.last?.input == "a:$6$s3cret\n"
                && !"\(changes.map(\.arguments))".contains("s3cret"))
    }

    @Test(
        arguments: [
            (
                "etcd2: {initial-cluster: 'a=http://10.0.0.1:2380,a=http://10.0.0.1:7001,b=http://b:2380', name: b}",
                "10.0.0.1 b at b"
            ),
            ("etcd2: {proxy: on, initial-cluster: 'a=http://10.0.0.1:2380'}", "10.0.0.1 proxy"),
            (
                "etcd: {peers: '10.0.0.1:7001', peer-addr: $private_ipv4:7001}",
                "10.0.0.1 at 192.0.2.10"
            ),
            ("fleet: {etcd-servers: 'http://[fd00::1]:4001'}", "fd00::1 proxy"),
            ("fleet: {etcd-servers: 'http://127.0.0.1:4001'}", nil),
            ("etcd2: {initial-cluster: 'a=https://10.0.0.1:2380,b=https://10.0.0.2:2380'}", nil),
            ("etcd2: {discovery: 'https://discovery.example.org/<token>'}", nil),
            ("etcd2: {discovery-srv: example.org}", nil),
            (
                "etcd2: [a], fleet: {metadata: {a: b}}, locksmith: {window-start: x}, update: {server: 1}",
                nil
            ),
        ] as [(String, String?)])
    func etcdSettingsNeverAbort(section: String, expected: String?) throws {
        let cluster = try #require(read("coreos: {\(section)}").config).etcdCluster
        let words = cluster.map {
            $0.members + ($0.isProxy ? ["proxy"] : []) + ($0.address.map { ["at", $0] } ?? [])
        }
        #expect(words?.joined(separator: " ") == expected)
    }

    @Test func ourKeysOverrideTheOldOnes() throws {
        let body = """
            coreos: {update: {reboot-strategy: off}, locksmith: {window-start: Thursday 4:05, window-length: 1d1h}}
            martlet: {update: {strategy: reboot}}
            """
        #expect(
            try plan(read(body))["/etc/martlet/update.conf"]?.hasSuffix(
                "window = thu 4:05 1500m\nstrategy = reboot\n") == true)
    }

    @Test(arguments: ConfiguredDaemon.allCases) func theDaemonsHaveTheseKeys(
        daemon: ConfiguredDaemon
    ) throws {
        let page = String(
            decoding: try sample("../../docs/reference/configuration.md"), as: UTF8.self)
        let section = try #require(
            page.components(separatedBy: "\n## ").first { $0.hasPrefix("martlet-\(daemon)\n") })
        #expect(daemon.keys.filter { !section.contains("| `\($0)` |") } == [])
    }

    @Test(arguments: [
        (
            "Content-Type: multipart/mixed; boundary=a\n\n--a\n\n#cloud-config\n",
            "line 1: error: the MIME message lacks its closing"
        ),
        (
            "Content-Type: multipart/mixed; boundary=a\n\n--a\n\n#cloud-config\nhostname: _\n--a--",
            "line 6: error: invalid host name"
        ),
        (
            "Content-Type: multipart/mixed; boundary=a\n\n"
                + String(repeating: "--a\n\n", count: 99) + "--a--", "at most 64 parts"
        ),
        (
            "Content-Type: text/cloud-config\nContent-Transfer-Encoding: base64\n\n%",
            "cannot be decoded"
        ),
        (#"{"ignition": {"version": "3.0.0"}}"#, "Ignition"),
    ])
    func userDataThatIsRefused(text: String, words: String) {
        let reading = Reading(Array(text.utf8), variables: addresses)
        #expect(reading.config == nil && reading.lines[0].contains(words), "\(reading.lines)")
    }

    @Test func quotedPrintable() {
        let text =
            "Content-Type: text/cloud-config\nContent-Transfer-Encoding: Quoted-Printable\n\nhostname: =61=\r\nb\n"
        #expect(Reading(Array(text.utf8), variables: addresses).config?.hostName == "ab")
    }

    @Test func theHistoryKeepsTheFallback() {
        var history = History()
        _ = history.add(source: "first", time: "")
        for _ in 0..<20 {
            history.fallback = 1
            _ = history.add(source: "trial", time: "")
            history.markReverted(history.current, because: "it failed")
            history.current = 1
        }
        #expect(
            history.generations.count == Limits.generations && history.generations[0].number == 1)
        _ = history.add(source: "good", time: "")
        #expect(history.previous == 1)
    }

    @Test func recordedFormatsOpen() throws {
        let (inventory, history) = (
            try sample("Fixtures/inventory-1.json"), try sample("Fixtures/history-1.json")
        )
        #expect(Array((try Inventory(parsing: inventory).json.line + "\n").utf8) == inventory)
        #expect(
            try Inventory(parsing: inventory).files["/etc/replaced"]?.original?.content
                == .file([], mode: 0o640))
        #expect(try History(parsing: history).previous == 1)
    }
}
