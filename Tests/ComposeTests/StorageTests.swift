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

    @Test(arguments: [[:], ["x/": ""], ["x/.gitkeep": ""]] as [[String: String]])
    func anEmptyFolderBecomesAVolume(files: [String: String]) throws {
        let converted = try Converted(web: "volumes: ['./x:/a']", files: files)
        try converted.expect("Volume=shop.x:/a | !File=")
        #expect(converted.messages.contains("becomes the volume 'shop.x'"))
    }

    @Test(arguments: ["data/PG_VERSION", "site/a.conf", "users.json", "app.db"])
    func whatTravelsHasALatentVolumeWhateverItsName(file: String) throws {
        let converted = try Converted(
            web:
                "scale: 2, ports: ['1:1'], volumes: ['./\(file.prefix { $0 != "/" }):/var/lib/a/']",
            files: [file: "1"])
        let unit = try converted.unit()
        let spec = UnitSpec(unit.text, of: unit.name)
        #expect(!spec.keepsData && converted.conversion.warnings.isEmpty)
        #expect(spec.latentVolumes.map(\.kind) == [file.contains("/") ? .podman : .stateDirectory])
    }

    @Test func aFolderThatIsAVolumeAlreadyStaysOne() throws {
        let (keys, files) = ("volumes: ['./x:/a']", ["x/a.conf": ""])
        var inputs = ComposeConversion.Inputs(volumes: [UnitVolume(.podman, "shop.x")])
        try Converted(web: keys, files: files, inputs: inputs).expect("Volume=shop.x:/a | !File=")
        inputs.latentVolumes = inputs.volumes
        let written = try Converted(web: keys, files: files, inputs: inputs).unit()
        #expect(try written == Converted(web: keys, files: files).unit())
    }

    @Test func aMountKnowsWhatIsMountedWithinIt() throws {
        let unit = try Converted(
            web: "volumes: ['./x:/a', /a/b/c, /ab], tmpfs: /a/t", files: ["x/a": ""]
        ).unit()
        #expect(RelativeMount.all(in: UnitFile(unit.text)).map(\.mountPoints) == [["b/c", "t"]])
    }

    @Test(arguments: [
        ("/data/a:/a", "it is kept in '/var/host/data/a'"),
        ("/usr/share/a:/a", "it is kept in '/var/host/usr/share/a'"),
        ("/data/a.conf:/a:ro", "put it at '/var/host/data/a.conf'"),
        ("/srv/a:/a", nil), ("/lib/modules:/a:ro", nil), ("/run/a:/a", nil),
    ])
    func aPathOnTheReadOnlyRootHasASubstitute(mount: String, message: String?) throws {
        let converted = try Converted(web: "volumes: ['\(mount)']")
        #expect(converted.messages.contains(message ?? "/var/host") == (message != nil))
        #expect(
            try converted.unit().text.contains("Volume=/run/martlet-paths/") == (message != nil))
    }

    @Test(arguments: [
        ("./a:/a, ./a/b/c:/b", true), ("./a/b/c:/a, ./a:/b", true), ("./a:/a, ./ab:/b", false),
    ])
    func nestedFoldersAreReported(mounts: String, areNested: Bool) throws {
        let converted = try Converted(web: "volumes: [\(mounts)]")
        #expect(converted.messages.contains("are kept apart") == areNested)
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
            files: ["data/a": large])
        try converted.expect("Volume=shop.data:/a:ro")
    }

    @Test(arguments: [[:], ["store": ""]] as [[String: String]])
    func aFileThatIsAVolumeAlreadyStaysOne(files: [String: String]) throws {
        let converted = try Converted(
            web: "volumes: ['./store:/app.db']", files: files,
            inputs: .init(volumes: [UnitVolume(.stateDirectory, "shop.store")]))
        let unit = try converted.unit()
        #expect(UnitSpec(unit.text, of: unit.name).volumes.map(\.kind) == [.stateDirectory])
        #expect(try converted.mounts().isEmpty)
    }

    @Test func differentPathsNeverShareAVolume() throws {
        let paths = ["./a/b", "./a.b", "./ab", "./a b", "../../ab", "~/ab", "./volume", "."]
        let keys = paths.enumerated().map { "'\($1):/\($0)/data'" }.joined(separator: ", ")
        let unit = try Converted(web: "volumes: [\(keys)]").unit()
        let names = UnitSpec(unit.text, of: unit.name).withLatentVolumes.volumes.map(\.name)
        #expect(names.count == paths.count && names.allSatisfy { $0.hasPrefix("shop.") })
    }

    @Test func twoSpellingsOfAPathShareAVolumeUnlessEachHasOne() throws {
        let volumes = { (mounts: String, known: [UnitVolume]) in
            let unit = try Converted(
                web: "volumes: [\(mounts)]", inputs: .init(volumes: Set(known))
            ).unit()
            return UnitSpec(unit.text, of: unit.name).volumes
        }
        let apart = try volumes("'../x:/a'", []) + volumes("'~/x:/b'", [])
        #expect(try volumes("'../x:/a', '~/x:/b'", []).count == 1)
        #expect(try volumes("'../x:/a', '~/x:/b'", apart) == apart)
    }

    @Test func whatIsTooLargeToTravelIsCopiedIntoAVolume() throws {
        let files = ["site/Dockerfile": large]
        let copied = try Converted(web: "build: site, volumes: ['./site:/a']", files: files)
        try copied.expect("Volume=shop.site:/a | !File=")
        #expect(copied.conversion.localVolumes.map { $0.isAttached || $0.isEmpty } == [false])
        let message = refusal {
            try Converted(web: "deploy: {mode: global}, volumes: ['./site:/a']", files: files)
        }
        #expect(message.hasPrefix("compose.yaml:2: './site' does not fit into the 128 KiB"))
        #expect(
            [message, copied.messages].allSatisfy { $0.contains("':ro' on each of its mounts") })
    }

    @Test(arguments: [
        "scale: 2, ports: ['1:1']", "deploy: {mode: global}", "build: Site",
        "x-martlet: {Ephemeral: true}",
    ])
    func whatIsLargeAndOnlyReadIsAnImage(keys: String) throws {
        var inputs = ComposeConversion.Inputs()
        inputs.fileImages = ["/home/me/shop/Site": "localhost/martlet-files/site@sha256:1"]
        let converted = try Converted(
            web: "\(keys), volumes: ['./Site:/a b:ro'], configs: [c]",
            "configs: {c: {file: c.sql}}",
            files: ["Site/Dockerfile": large, "c.sql": large], inputs: inputs)
        let unit = try converted.unit()
        #expect(!UnitSpec(unit.text, of: unit.name).withLatentVolumes.keepsData)
        #expect(
            unit.localImages.map(\.repository) == ["martlet-files/site", "martlet-files/c-sql"])
        #expect(unit.localImages.map(\.isFile) == [false, true])
        #expect(
            FileImage.all(in: UnitFile(unit.text)).map(\.reference) == [
                "localhost/martlet-files/site@sha256:1", "localhost/martlet-files/c-sql",
            ])
    }

    @Test func aVolumeOrAnEarlierReleaseRulesOutAnImage() throws {
        let (keys, files) = ("volumes: ['./site:/a:ro']", ["site/Dockerfile": large])
        var earlier = ComposeConversion.Inputs()
        earlier.mountsImages = false
        for inputs in [
            earlier, ComposeConversion.Inputs(volumes: [UnitVolume(.podman, "shop.site")]),
        ] {
            try Converted(web: keys, files: files, inputs: inputs).expect(
                "Volume=shop.site:/a:ro | !Mount=")
        }
        let built = try Converted(web: "build: site, \(keys)", files: files, inputs: earlier)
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
