import Compose
import Foundation
import Testing
import UnitFiles

/// A row of Tests/Cases/confinement.
private struct Row: CustomTestStringConvertible {
    let need: String
    let parts: [String]

    var testDescription: String { parts.joined(separator: " | ") }

    static func all(in name: String) -> [Row] {
        let folder = URL(filePath: #filePath).deletingLastPathComponent()
        let file = folder.appending(path: "../Cases/confinement/\(name)")
        return try! String(contentsOf: file, encoding: .utf8).split(separator: "\n").map {
            let parts = $0.components(separatedBy: " | ")
            return Row(need: parts[0], parts: Array(parts[1...]))
        }
    }

    /// With what the row needs.
    var granted: AllowedKeys {
        let value = need.drop { $0 != " " }.dropFirst().filter { $0 != "'" }
        let isGrant = need.hasPrefix("--grant")
        return AllowedKeys(
            project: "blog", grants: isGrant ? [value] : [], domains: isGrant ? [] : [value])
    }
}

private let plain = AllowedKeys(project: "blog", grants: [], domains: [])

private func convert(_ keys: String, _ allowed: AllowedKeys, files: [String: String] = [:]) throws
    -> Converted
{
    var inputs = ComposeConversion.Inputs()
    inputs.allowedKeys = allowed
    let yaml = """
        services:
          web: {\(keys.hasPrefix("image:") ? "" : "image: web, ")\(keys)}
        name: blog
        secrets: {key: {file: key}}
        volumes:
          own: {}
          named: {name: shop_data}
          external: {name: shop_uploads, external: true}
          bound: {driver_opts: {type: none, o: bind, device: /}}
          disk: {driver_opts: {type: ext4, device: /dev/vda}}
        """
    return try Converted(yaml, files: files, inputs: inputs)
}

private func file(_ lines: [String]) -> UnitFile {
    UnitFile((["[Container]", "Image=box"] + lines).joined(separator: "\n") + "\n")
}

@Suite struct ConfinementTests {
    @Test(arguments: Row.all(in: "compose.txt"))
    fileprivate func aComposeKeyIsRefusedUntilItIsGranted(row: Row) throws {
        let message = refusal { try convert(row.parts[0], plain) }
        guard row.need != "ok" else { return #expect(message.hasPrefix("converted"), "\(message)") }
        #expect(
            message.contains("compose.yaml:") && message.contains("service 'web': this value of '"))
        #expect(message.hasSuffix("martlet compose confine blog \(row.need)"))
        _ = try convert(row.parts[0], row.granted)
    }

    @Test(arguments: Row.all(in: "units.txt"))
    fileprivate func aUnitOptionIsRefusedUntilItIsGranted(row: Row) throws {
        let name = try UnitName("blog:probe")
        let needs = plain.refusals(in: file(row.parts), of: name).map { $0.need?.flag ?? "-" }
        #expect(needs == (row.need == "ok" ? [] : [row.need]))
        // What is left is a volume of somebody else, which needs a grant of its own.
        let left = row.granted.refusals(in: file(row.parts), of: name)
        #expect(
            row.need == "-"
                || left.allSatisfy { $0.subject.hasPrefix("the ") && $0.need?.flag != row.need })
    }

    @Test func aRefusalNamesTheKeyItsLineAndTheGrant() throws {
        #expect(
            refusal { try convert("ports: ['25:25']", plain) }.hasSuffix(
                "compose.yaml:2: service 'web': this value of 'ports' is not allowed in the confined "
                    + "project 'blog'. Root can allow it with: martlet compose confine blog --grant port=25"
            ))
        let fault = plain.fault(in: "[Container]\nImage=a\nRootfs=/\n", of: try UnitName("blog:a"))
        #expect(
            fault?.description.hasPrefix("line 3: Rootfs= in [Container] is not allowed") == true)
    }

    @Test(arguments: ["blog:a.socket", "blog:a.slice", "blog:a:b", #"blog:a@\x2f"#, "shop:a"])
    func onlyServicesWithPlainNamesRun(name: String) throws {
        #expect(plain.refusals(in: file([]), of: try UnitName(name)).map(\.need) == [nil])
    }

    @Test(arguments: [
        ("path=/srv/a", "Volume=/srv/a/:/a:ro", true), ("path=/srv/a", "Volume=/srv/a/b:/a", false),
        ("path=/srv/a:ro", "Volume=/srv/a:/a", false), ("port=80-90", "PublishPort=85:1", true),
        ("port=80-90", "PublishPort=85-95:85-95", false),
        ("port=80", "PublishPort=80:1/udp", false),
        ("port=80-90", "PublishPort=91:1", false), ("future=1", "Rootfs=/", false),
    ])
    func aGrantAllowsOneThing(grant: String, line: String, isAllowed: Bool) throws {
        let keys = AllowedKeys(project: "blog", grants: [grant], domains: [])
        #expect(keys.refusals(in: file([line]), of: try UnitName("blog:a")).isEmpty == isAllowed)
    }

    @Test func aWildcardPermitsOnlyTheHostsBelowIt() {
        let keys = AllowedKeys(project: "blog", grants: [], domains: ["*.a.test"])
        let hosts = ["a.test", "b.a.test", "*.b.a.test", "*.a.test", "ba.test"]
        #expect(hosts.map(keys.permits) == [false, true, true, true, false])
    }

    @Test func theMountsOfAConfinedContainerKeepTheirOwners() throws {
        let keys = """
            secrets: [key], volumes: ["own:/a", "/etc/localtime:/etc/localtime:ro", "./notes:/b",
            {type: volume, source: own, target: /c, volume: {subpath: c}}]
            """
        let unit = try convert(
            keys.replacing("\n", with: " "), plain, files: ["key": "k", "notes": ""]
        ).unit()
        let quadlet = try #require(Quadlet(UnitFile(unit.text), of: unit.name))
        let source = quadlet.source(hostPorts: [:], isConfined: true)
        for line in [
            "Volume=blog_own:/a:idmap", "Volume=/etc/localtime:/etc/localtime:ro",
            "NoNewPrivileges=true",
            #"Mount="type=volume,source=blog_own,destination=/c,subpath=c,idmap""#,
            "Volume=%t/containers/blog_web/secrets:/run/secrets:ro,idmap",
            "PodmanArgs=--userns=auto:size=65536",
            "ExecStartPre=/usr/bin/test ! -L /var/lib/blog.notes/data",
        ] {
            #expect(source.contains("\n\(line)\n"), "\(line) in:\n\(source)")
        }
        #expect(!quadlet.source(hostPorts: [:]).contains("idmap"))
    }
}
