import Base
import Compose
import Testing
import UnitFiles

@Suite struct ImageTests {
    private static let reference = "web:1@sha256:" + String(repeating: "a", count: 64)
    private let data = #"{"Volumes": {"/data/": {}, "/tmp": {}, "/var/cache/web": {}}}"#
    private let check = #"""
        {"Healthcheck": {"Test": ["CMD-SHELL", "test -e $F"], "Interval": 2000000000, "Retries": 5}}
        """#

    private func convert(_ keys: String = "", config: String, volumes: Set<UnitVolume> = []) throws
        -> Converted
    {
        let config = ImageConfig(try JSON(parsing: Array(config.utf8)))
        let image = ServiceImage("web", reference: Self.reference, config: config)
        return try Converted(
            web: keys, "volumes: {data: }", inputs: .init(images: ["web": image], volumes: volumes))
    }

    @Test(arguments: ["image: etcd", "build: ."])
    func membersMayHaveTheirDataInTheImagesVolume(origin: String) throws {
        let image = ServiceImage(
            "etcd", reference: Self.reference, config: .init(volumes: ["/data"]))
        let inputs = ComposeConversion.Inputs(images: ["a": image, "b": image])
        let converted = try Converted(
            "services: {a: {\(origin)}, b: {\(origin)}}", files: ["Dockerfile": "FROM etcd"],
            inputs: inputs)
        #expect(converted.conversion.units.map(\.peers) == [["b"], ["a"]])
        #expect(try converted.project.convert(ComposeRun("a"), inputs).unnamedVolumes == ["/data"])
    }

    @Test func autoUpdateIsNotInTheUnit() throws {
        let (on, off) = (
            try Converted(web: "x-martlet: {auto_update: true}").unit(),
            try Converted(web: "x-martlet: {auto_update: false}").unit()
        )
        #expect(on.isAutoUpdated && !off.isAutoUpdated && on.text == off.text)
        let shared = try Converted(
            web: "x-martlet: {auto_update: true}", "  job: {image: 'web:latest'}")
        #expect(shared.messages.contains("service 'job' keeps its image when 'web' gets a new one"))
    }

    @Test(arguments: [
        ("build: .", "true", "its image is built"),
        ("image: '\(reference)'", "true", "its image names a digest"),
        ("image: web, pull_policy: never", "true", "its 'pull_policy' is 'never'"),
        ("image: web", "weekly", "true or false"),
    ])
    func autoUpdateNeedsATag(keys: String, value: String, reason: String) {
        let text = "services: {web: {\(keys), x-martlet: {auto_update: \(value)}}}"
        #expect(refusal { try Converted(text, files: ["Dockerfile": "FROM web"]) }.contains(reason))
    }

    @Test func theUnitKeepsWhatWasResolved() throws {
        let text = #"""
            {"Volumes": {"/a \"b\"\n": {}}, "ExposedPorts": {"80": {}, "53/udp": {}, "22/tcp": {}},
             "Healthcheck": {"Test": ["CMD", "100%", "\\"], "Timeout": 5}, "Env": ["A=1"]}
            """#
        let converted = try convert(config: text)
        let image = try #require(ServiceImage(UnitFile(converted.unit().text)))
        #expect(image.name == "web" && image.reference == Self.reference)
        #expect(image.config == ImageConfig(try JSON(parsing: Array(text.utf8))))
        #expect(image.config.ports == [22, 80])
        #expect(converted.messages.contains("that path cannot be mounted"))
    }

    @Test(arguments: [
        ("", true), ("entrypoint: sh", true), ("volumes: ['data:/data/sub']", true),
        ("deploy: {mode: global}", true), ("volumes: ['data:/data']", false),
        ("tmpfs: /data", false),
        ("scale: 2", false), ("x-martlet: {Job: true}", false),
        ("x-martlet: {Ephemeral: true}", false),
    ])
    func anImagesVolumeIsKept(keys: String, isKept: Bool) throws {
        let converted = try convert(keys, config: data)
        try converted.expect(isKept ? "Volume=shop..web.data-1:/data" : "!Volume=shop..")
        try converted.expect("!Volume=shop..web.tmp | !Volume=shop..web.var")
        #expect(converted.messages.contains("because its image has a VOLUME there") == isKept)
        #expect(converted.messages.contains("emptied at each restart") == (keys == "scale: 2"))
    }

    @Test func aVolumeThatHasDataStaysWithMoreReplicas() throws {
        try convert("scale: 2", config: data, volumes: [UnitVolume(.podman, "shop..web.data-1")])
            .expect("Volume=shop..web.data-%i:/data")
    }

    @Test func scalingDownAddsNoVolume() throws {
        let image = ServiceImage(
            "web", reference: Self.reference, config: .init(volumes: ["/data/"]))
        var inputs = ComposeConversion.Inputs(images: ["web": image])
        inputs.unkeptVolumes = ["web": ["/data/"]]
        let converted = try Converted(web: "scale: 1", inputs: inputs)
        try converted.expect("!Volume=")
        #expect(converted.messages.contains("emptied at each restart"))
    }

    @Test func aNameImpliesNoVolume() throws {
        try Converted("services: {web: {image: 'postgres:17'}}").expect("!Volume=")
    }

    @Test(arguments: [
        (
            "",
            #"HealthCmd=["CMD-SHELL","test -e $$F"] | HealthInterval=2s | HealthRetries=5 | Check=container"#
        ),
        ("healthcheck: {interval: 9s}", "HealthInterval=9s | HealthRetries=5 | Check=container"),
        ("healthcheck: {test: [CMD, a, b]}", #"HealthCmd=["a","b"] | HealthInterval=2s"#),
        ("healthcheck: {disable: true}", "!HealthCmd= | Check=none"),
        ("healthcheck: {test: [NONE]}", "!HealthCmd= | Check=none"),
        ("command: seed", "Check=container | Ends=on-exit"),
        ("x-martlet: {Job: true}", "!HealthCmd="),
    ])
    func anImagesHealthCheckCounts(keys: String, lines: String) throws {
        try convert(keys, config: check).expect(lines)
    }

    @Test(arguments: [
        ("", #""3000/tcp": {}, "53/udp": {}"#, "3000"), ("", #""80/tcp": {}, "443/tcp": {}"#, "80"),
        ("expose: [8080],", #""3000/tcp": {}"#, "8080"), ("", "", "80"),
    ])
    func aDomainLeadsToTheExposedPort(keys: String, ports: String, port: String) throws {
        try convert(
            "\(keys) x-martlet: {domains: [a.test]}", config: #"{"ExposedPorts": {\#(ports)}}"#
        )
        .expect("Port=\(port)")
    }

    @Test func aPortIsCertainOnlyOnceTheImageIsKnown() throws {
        let keys = "x-martlet: {domains: [a.test]}"
        #expect(try convert(keys, config: "{}").messages.contains("to its port 80;"))
        #expect(try Converted(web: keys).messages.contains("port 80, unless its image exposes"))
    }

    @Test func severalExposedPortsNeedAChoice() {
        let config = #"{"ExposedPorts": {"22/tcp": {}, "3000/tcp": {}}}"#
        #expect(
            refusal { try convert("x-martlet: {domains: [a.test]}", config: config) }
                .contains("its image exposes the ports 22, 3000; set 'port'"))
    }

    @Test(arguments: [
        ("always", PullPolicy.always), ("if_not_present", .missing), ("never", .never),
        ("daily", .every(seconds: 86_400)), ("every_12h", .every(seconds: 43_200)),
        ("refresh, pull_refresh_after: 1m", .every(seconds: 60)),
    ])
    func pullPolicies(text: String, policy: PullPolicy) throws {
        let converted = try Converted(web: "pull_policy: \(text)")
        #expect(converted.project.images.map(\.policy) == [policy] && converted.messages.isEmpty)
    }

    @Test func anUnknownPullPolicyIsRefused() {
        #expect(refusal { try Converted(web: "pull_policy: often") }.contains("expected missing"))
    }
}
