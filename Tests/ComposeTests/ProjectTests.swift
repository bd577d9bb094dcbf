import Compose
import Testing
import UnitFiles

@Suite struct ProjectTests {
    private let shop = """
        services:
          web:
            build: {context: app, target: web, args: [A=1, UNSET], no_cache: true}
            platform: linux/amd64
            volumes: [./a.conf:/a.conf:ro, ./data:/data]
            links: ["db:database"]
            depends_on:
              migrate: {condition: service_completed_successfully}
              db: {condition: service_healthy, restart: true}
              debug: {condition: service_started, required: false}
          migrate: {image: shop-web, restart: no}
          db: {image: db, networks: {default: {aliases: [sql]}}}
          debug: {image: debug, profiles: [tools]}
        """

    @Test func servicesComeAfterTheirDependencies() throws {
        let converted = try Converted(shop)
        #expect(
            converted.project.services == ["db", "migrate", "web"]
                && converted.project.inactiveServices == ["debug"])
        let dependencies = try converted.unit().dependencies.map {
            "\($0.service) \($0.condition) \($0.restarts)"
        }
        #expect(dependencies == ["db healthy true", "migrate completed false"])
        try converted.expect("Job=yes | Retry=attempts=0", of: "migrate")
        try converted.expect("Name=database | Name=sql | Check=container", of: "db")
        #expect(try !converted.unit().text.contains("migrate"))
    }

    @Test func aBuiltImageServesEveryServiceThatNamesIt() throws {
        let converted = try Converted(shop)
        for service in ["web", "migrate"] {
            try converted.expect("Image=localhost/shop-web", of: service)
        }
        #expect(converted.project.images.map(\.builder) == [nil, "web", "web"])
        let build = try #require(converted.project.builds.first)
        #expect(build.dockerfile == "/home/me/shop/app/Dockerfile" && build.target == "web")
        #expect(
            build.arguments == ["A=1"] && build.options == ["--no-cache"])
        #expect(build.platform == "linux/amd64")
    }

    @Test func unitsDependOnNeitherTheFolderNorTheLines() throws {
        let files = ["a.conf": "a"]
        let moved = try Converted(
            "# A comment.\nname: shop\n" + shop, files: files, in: "/srv/elsewhere/checkout")
        #expect(try Converted(shop, files: files).conversion.units == moved.conversion.units)
    }

    @Test func namingAServiceActivatesItsProfile() throws {
        var request = ComposeRequest()
        request.services = ["debug"]
        #expect(try Converted(shop, request: request).project.services.contains("debug"))
    }

    @Test func namesBecomeLabelsOfDNS() throws {
        let converted = try Converted(
            "services: {Laravel.test: {image: a}}", in: "/home/me/My_Shop.v2")
        #expect(
            try converted.unit("Laravel.test").name.description == "my-shopv2:Laravel-test@.service"
        )
        #expect(
            refusal { try Converted("services: {a.b: {image: a}, A-b: {image: a}}") }.contains(
                "same name in DNS"))
        var request = ComposeRequest()
        request.name = "My.Shop"
        #expect(try ComposeProject.name(request, from: .memory([:])) == "my-shop")
    }

    @Test func anAliasThatCannotResolveIsReported() throws {
        let converted = try Converted(
            web: "links: ['db:sql.internal', 'db:web', 'db:db.martlet', 'db:*.db']",
            "  db: {image: db}")
        try converted.expect("Name=sql--internal | !Name=web", of: "db")
        let reasons = ["another service's name", "the cluster's own domain", "not a name of DNS"]
        #expect(reasons.allSatisfy { converted.messages.contains($0) })
        #expect(!converted.messages.contains("sql.internal"))
    }

    @Test func aServiceThatMayMeanTheClustersPortIsTold() throws {
        let keys = "environment: {URL: 'http://127.0.0.1:4001/v2'}"
        #expect(try Converted(web: keys).messages.contains("is at 127.0.0.11:4001"))
        #expect(try Converted(web: keys + ", expose: [4001]").messages.isEmpty)
    }

    @Test func aServiceInAnothersNetworkRunsBesideIt() throws {
        let converted = try Converted(web: "network_mode: 'service:vpn'", "  vpn: {image: vpn}")
        try converted.expect(
            "Network=container:shop_vpn | MachineOf=shop:vpn.service | BindsTo=shop:vpn.service")
        #expect(try converted.unit("vpn").name.description == "shop:vpn.service")
    }

    @Test(arguments: [
        ("networks: [default]", "![X-Network]"),
        ("networks: [front, back]", "Network=shop_back | Network=shop_front | !Internal="),
        ("networks: [back]", "Network=shop_back | Internal=yes"),
        ("networks: [edge, named]", "Network=edge | Network=other_default"),
        ("network_mode: 'service:vpn'", "Network=shop_back | !Internal="),
        ("network_mode: host", "Network=shop_front | Network=shop_default | !Network=edge"),
        ("x-martlet: {cluster_apis: true}", "ClusterAPIs=yes | !Network="),
    ])
    func networksAreNamedAsInDocker(keys: String, lines: String) throws {
        let rest = """
              vpn: {image: vpn, networks: [back]}
            networks:
              front:
              back: {internal: true}
              edge: {external: true}
              named: {name: other_default, external: true}
            """
        try Converted(web: keys, rest).expect(lines)
    }

    @Test func peersReachEachOtherBeforeTheyAreHealthy() throws {
        let peer = "volumes: [./data:/a], healthcheck: {test: quorum}"
        let converted = try Converted(
            web: peer, "  other: {image: web, \(peer.replacing("./", with: "./other/"))}")
        try converted.expect(
            "[X-Service]\nPort=none\nCheck=none | Name=web-health\nPort=none\nCheck=container")
    }

    @Test func anErrorNamesTheFileThatHasIt() {
        let override = ["compose.override.yaml": "services:\n  web:\n\n    shm_size: much"]
        #expect(
            refusal { try Converted(web: "", files: override) }.hasPrefix(
                "compose.override.yaml:4: "))
        #expect(
            refusal { try Converted(web: "", files: [".env": "A=1\nB='x\n"]) }.hasPrefix(".env:2: ")
        )
        #expect(refusal { try Converted("include: [compose.yaml]") }.contains("includes itself"))
    }

    @Test(arguments: [
        ("services:\n\tweb: {}", "compose.yaml:2: ", "not with tabs"),
        ("```yaml\nservices: {}", "compose.yaml:1: ", "Markdown fence"),
        ("name:\u{A0}a\nservices: {}", "compose.yaml:2: ", "line 1 has a no-break space"),
        ("web: {image: a}", "compose.yaml:1: ", "under the key 'services'"),
        ("", "compose.yaml:1: ", "expected 1 to 256 services"),
    ])
    func aPastedFileGetsItsCause(text: String, place: String, cause: String) {
        let message = refusal { try Converted(text) }
        #expect(message.hasPrefix(place) && message.contains(cause), "\(message)")
    }

    @Test func aMergeKeyMayHaveItsTag() throws {
        try Converted("x-a: &a {image: a}\nservices: {web: {!!merge <<: *a}}").expect("Image=a")
    }

    @Test func everyServiceReportsItsError() {
        let message = refusal { try Converted(web: "shm_size: x", "  db: {image: db, cpus: x}") }
        #expect(message.split(separator: "\n").count == 2)
    }

    @Test func variablesCannotGrowWithoutBound() {
        let doubling = "A=0123456789\n" + String(repeating: "A=$A$A\n", count: 40)
        #expect(
            refusal { try Converted(web: "", files: [".env": doubling]) }.contains(
                "more than 16 MiB"))
        let nested = String(repeating: "${A:-", count: 40) + String(repeating: "}", count: 40)
        #expect(
            refusal { try Converted(web: "user: '\(nested)'") }.contains("nested more than 32 deep")
        )
    }

    @Test func anyValueUnderAnyKeyConvertsOrIsRefused() {
        let values = [
            "", "[]", "{}", "[[]]", "[{}]", "{a: {}}", "-1", "99999999999999999999", #""a\nb\\""#,
            #"["\n[a]"]"#, #"{"\n": "\r"}"#,
        ]
        let keys = """
            build cap_add command configs cpus cpuset depends_on deploy devices dns entrypoint environment expose
            extra_hosts gpus healthcheck hostname labels links networks network_mode pid ports post_start restart
            secrets security_opt shm_size stop_grace_period sysctls tmpfs ulimits user volumes volumes_from x-martlet
            """
        for key in keys.split(whereSeparator: \.isWhitespace) {
            for value in values {
                let text = "services:\n  web:\n    image: a\n    \(key): \(value)"
                #expect(composeComplaint(Array(text.utf8)) == nil, "\(text)")
            }
        }
    }
}
