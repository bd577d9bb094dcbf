import Compose
import Testing
import UnitFiles

@Suite struct StorageTests {
    private let volumes = "volumes: {data: , old: {external: true}, own: {name: mine}}"
    private let large = String(repeating: "x", count: FileMount.limit + 1)

    @Test func aServiceWithDataIsAPlainUnitThatKeepsIt() throws {
        let converted = try Converted(
            web: "volumes: ['data:/a', 'old:/b:ro', 'own:/c', /d]", volumes)
        try converted.expect(
            "Volume=shop_data:/a | Volume=old:/b:ro | Volume=mine:/c | Volume=shop..web.d-1:/d | !Update="
        )
        try converted.expect(
            "ExecStartPre=/usr/bin/podman volume inspect \"--format={{.Name}}\" old")
        let unit = try converted.unit()
        #expect(unit.name.description == "shop:web.service" && unit.externalVolumes == ["old"])
        #expect(UnitSpec(unit.text, of: unit.name).keepsData)
    }

    @Test(arguments: [
        ("mariadb", "/var/lib/mysql"), ("'postgres:17-alpine'", "/var/lib/postgresql/data"),
        ("postgres", "/var/lib/postgresql"),
        ("'pgvector/pgvector:pg16'", "/var/lib/postgresql/data"),
        ("'postgres:17', volumes: ['data:/var/lib/postgresql']", "/var/lib/postgresql/data"),
        ("mariadb, volumes: ['data:/var/lib/mysql/']", nil),
        ("mariadb, tmpfs: /var/lib/mysql", nil),
        ("bitnami/mariadb", nil), ("redis", nil),
    ])
    func theVolumeOfAKnownImageIsKept(image: String, path: String?) throws {
        let converted = try Converted("services: {web: {image: \(image)}}\n\(volumes)")
        try converted.expect(
            path.map { "Volume=shop..web\($0.replacing("/", with: "."))-1:\($0)" }
                ?? "!Volume=shop..")
    }

    @Test func replicasThatShareAVolumeFollowTheFirst() throws {
        let unit = try Converted(web: "scale: 2, volumes: ['data:/a']", volumes).unit()
        let spec = UnitSpec(unit.text, of: unit.name)
        #expect(
            [1, 2].map { spec.resolved(for: unit.name.instance($0)).machineOf } == [
                [], [unit.name.instance(1)],
            ])
        try Converted(web: "scale: 2, volumes: [/a]").expect(
            "Volume=shop..web.a-%i:/a | !MachineOf=")
        let message = refusal {
            try Converted(web: "scale: 2, volumes: ['data:/a'], ports: ['1:1']", volumes)
        }
        #expect(message.contains("its replicas share data"))
    }

    @Test func aWritableHostPathHoldsItsServicesTogether() throws {
        try Converted(web: "volumes: ['/srv/a:/a']").expect("StateDirectory=shop...srv.a | !Count=")
        try Converted(web: "volumes: ['/srv/a:/a:ro', '/dev/dri:/dev/dri']").expect(
            "!StateDirectory= | Count=1")
        let shared = try Converted(
            web: "volumes: ['/srv/a:/a']", "  db: {image: db, volumes: ['/srv/a/b:/b:ro']}")
        for service in ["web", "db"] {
            try shared.expect("StateDirectory=shop...srv.a", of: service)
        }
    }

    @Test func filesAndSmallFoldersTravel() throws {
        let files = ["a.conf": "one", "site/run.sh": "two", "site/.git/x": "", "db/1.sql": "three"]
        let keys = "volumes: ['./a.conf:/a', './site:/b:ro', './db:/docker-entrypoint-initdb.d']"
        let mounts = try Converted(web: keys, files: files).mounts()
        #expect(mounts.map { $0.files.map(\.path) } == [[""], ["", "run.sh"], ["", "1.sql"]])
        #expect(mounts.map(\.isReadOnly) == [false, true, false])
        #expect(
            mounts[1].files[1]
                == AttachedFile(path: "run.sh", content: Array("two".utf8), mode: 0o755))
    }

    @Test(
        arguments: [
            ([:], "/a"), (["x/": ""], "/a"), (["x/.gitkeep": ""], "/a"),
            (["x/PG_VERSION": "17"], "/a"),
            (["x/app.sqlite": ""], "/a"), (["x/a": ""], "/var/lib/mysql"),
            (["x/a": ""], "/app/uploads"), (["x/a": ""], "/var/mail-state"),
            (["x/a": ""], "/app/public/system"),
        ] as [([String: String], String)])
    func aFolderOfDataBecomesAVolume(files: [String: String], target: String) throws {
        let converted = try Converted(web: "volumes: ['./x:\(target)']", files: files)
        try converted.expect("Volume=shop.x:\(target) | !File=")
        #expect(converted.messages.contains("becomes the volume 'shop.x'"))
    }

    @Test func aFolderThatIsAVolumeAlreadyStaysOne() throws {
        let (keys, files) = ("volumes: ['./x:/a']", ["x/a.conf": ""])
        #expect(try Converted(web: keys, files: files).mounts().count == 1)
        let later = try Converted(web: keys, files: files, inputs: .init(volumes: ["shop.x"]))
        try later.expect("Volume=shop.x:/a | !File=")
        #expect(later.messages.contains("is not copied"))
    }

    @Test func aDatabaseAmongCodeNeedsItsOwnMount() throws {
        let files = ["x/manage.py": "", "x/db.sqlite3": "", "x/Thumbs.db": ""]
        let message = refusal { try Converted(web: "volumes: ['./x:/a']", files: files) }
        #expect(
            message.hasPrefix("compose.yaml:2: './x' holds both code and the database 'db.sqlite3'")
        )
        let apart = try Converted(
            web: "volumes: ['./x:/a', './x/db.sqlite3:/a/db.sqlite3']", files: files)
        #expect(try apart.mounts().map(\.target) == ["/a"] && apart.conversion.warnings.count == 1)
    }

    @Test(arguments: [
        ("/data/a:/a", 1), ("/usr/share/a:/a", 1), ("/srv/a:/a", 0), ("/lib/modules:/a:ro", 0),
    ])
    func aPathOnTheReadOnlyRootGetsAWarning(mount: String, warnings: Int) throws {
        #expect(try Converted(web: "volumes: ['\(mount)']").conversion.warnings.count == warnings)
    }

    @Test func aWorkerOfTheSameImageIsNoPeerAndAnAnchorMayExit() throws {
        let converted = try Converted(
            web: "volumes: ['data:/a'], healthcheck: {test: ok}",
            "  worker: {image: web, command: work, volumes: ['data:/a']}\n  base: {image: web}\n\(volumes)"
        )
        try converted.expect("Check=container | !Check=none")
        try converted.expect("RemainAfterExit=yes", of: "base")
    }

    @Test func aReaderSharesTheWritersVolume() throws {
        let converted = try Converted(
            web: "volumes: ['./data:/a:ro']", "  db: {image: db, volumes: ['./data:/b']}",
            files: ["data/a": ""])
        try converted.expect("Volume=shop.data:/a:ro")
    }

    @Test func aDatabaseFileIsKeptOnItsMachine() throws {
        let converted = try Converted(web: "volumes: ['./app.db:/app.db']", files: ["app.db": ""])
        let unit = try converted.unit()
        #expect(UnitSpec(unit.text, of: unit.name).volumes.map(\.kind) == [.stateDirectory])
        #expect(try converted.mounts().isEmpty)
    }

    @Test func differentPathsNeverShareAVolume() throws {
        let paths = ["./a/b", "./a.b", "./ab", "./a b", "../ab", "~/ab", "./volume", "."]
        let keys = paths.enumerated().map { "'\($1):/\($0)/data'" }.joined(separator: ", ")
        let unit = try Converted(web: "volumes: [\(keys)]").unit()
        let names = UnitSpec(unit.text, of: unit.name).volumes.map(\.name)
        #expect(names.count == paths.count && names.allSatisfy { $0.hasPrefix("shop.") })
    }

    @Test func tooMuchIsRefusedWithTheLimit() throws {
        let message = refusal {
            try Converted(web: "volumes: ['./site:/a']", files: ["site/a": large])
        }
        #expect(
            message.hasPrefix("compose.yaml:2: service 'web': './site' is larger than the 128 KiB"))
        let built = try Converted(
            web: "build: site, volumes: ['./site:/a']", files: ["site/Dockerfile": large])
        #expect(built.messages.contains("is not mounted; the service has what its build copies"))
    }

    @Test func secretsAreNamedButNotRead() throws {
        let converted = try Converted(
            web:
                "secrets: [a_b, {source: c, target: /etc/c}], configs: [d, {source: e, mode: 0400, uid: '7'}]",
            """
            secrets: {a_b: {file: missing}, c: {external: true, name: outer}, unused: {file: x}}
            configs: {d: {external: true}, e: {content: text}}
            """, inputs: .init(secrets: ["a_b": "a_b.3"]))
        try converted.expect("Secret=a_b.3:a_b | Secret=outer:/etc/c | Secret=d:/d")
        let secrets = converted.project.secrets
        #expect(
            secrets.map(\.name) == ["a_b", "d", "outer"]
                && secrets.map(\.isExternal) == [false, true, true])
        #expect(throws: ComposeError.self) { try converted.project.content(of: secrets[0]) }
        #expect(
            try converted.mounts()[0].files == [
                AttachedFile(path: "", content: Array("text".utf8), mode: 0o400, owner: 7)
            ])
    }
}
