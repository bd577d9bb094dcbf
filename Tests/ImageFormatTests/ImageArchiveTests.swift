import Base
import ImageFormat
import Testing
import Wire

private let layer = "a layer"
private let config = #"{"os":"linux","architecture":"amd64","rootfs":{"diff_ids":["@0"]}}"#
private let manifest = #"{"config":{"digest":"@1","size":#1},"layers":[{"digest":"@0","size":#0}]}"#
private let dockerList = #"manifest.json=[{"Config":"&1","RepoTags":["shop:1"],"Layers":["&0"]}]"#

private func index(_ line: Int, _ annotations: String = "") -> String {
    "index.json={\"manifests\":[{\"digest\":\"@\(line)\",\"size\":#\(line),\"annotations\":{\(annotations)}}]}"
}

private func tar(_ lines: String...) -> [UInt8] {
    archive(lines: Array(lines.joined(separator: "\n").utf8))
}

private func read(_ bytes: [UInt8]) throws -> ImageArchive {
    #expect(imageViolation(bytes) == nil)
    return try ImageArchive(ByteSource(bytes))
}

private func text(_ blob: ImageBlob?, in archive: ImageArchive) throws -> String {
    let source = try #require(archive.blobs[blob?.sha256 ?? []])
    return String(decoding: try source.read(at: 0, limit: .max), as: UTF8.self)
}

@Suite struct ImageArchiveTests {
    @Test func anOCIManifestIsKeptAsItIs() throws {
        let name = #""org.opencontainers.image.ref.name":"shop:1""#
        let archive = try read(tar(layer, config, manifest + "  ", index(2, name)))
        let platform = archive.images[0].content.platforms[0]
        #expect(archive.images.map(\.names) == [["shop:1"]] && platform.architecture == "amd64")
        #expect(try text(platform.manifest, in: archive).hasSuffix("}]}  "))
        #expect(try text(platform.layers.first, in: archive) == layer)
    }

    @Test func aTagAloneIsNoName() throws {
        let name = #""org.opencontainers.image.ref.name":"latest""#
        #expect(try read(tar(layer, config, manifest, index(2, name))).images[0].names == [])
    }

    @Test func aListKeepsItsDigestWithoutTheAbsentPlatformsAndTheAttestations() throws {
        let list =
            #"{"manifests":[{"digest":"@2","size":#2,"platform":{"os":"linux"}},"#
            + #"{"digest":"@0","size":#0,"platform":{"os":"unknown"}},"#
            + #"{"digest":"\#(digest([1]))","size":1,"platform":{"os":"linux"}}]}"#
        let archive = try read(tar(layer, config, manifest, list, index(3)))
        let image = archive.images[0].content
        #expect(try text(image.index, in: archive).hasPrefix(#"{"manifests""#))
        #expect(image.platforms.count == 1)
    }

    @Test func dockersLayoutsGiveOneDigest() throws {
        let old = tar(
            "./a/layer.tar=" + layer, "c.json=" + config, "b/layer.tar>../a/layer.tar",
            dockerList.replacing("&0", with: "b/layer.tar"))
        let new = tar(layer, config, manifest, index(2), dockerList)
        let archive = try read(old)
        #expect(try archive.images == read(new).images)
        #expect(archive.images[0].names == ["shop:1"])
        let written = try text(archive.images[0].content.platforms[0].manifest, in: archive)
        #expect(written.contains(#"diff.tar","size":7,"digest":"\#(digest(Array(layer.utf8)))""#))
    }

    @Test(arguments: [("L", "%"), ("x", "130 path=%\n")] as [(Character, String)])
    func longPathsAreRead(type: Character, record: String) throws {
        let path = String(repeating: "p", count: 120)
        let header = tarEntry("long", Array(record.replacing("%", with: path).utf8), type: type)
        let rest = tar(layer, config, dockerList.replacing("&0", with: path))
        #expect(try read(header + rest).images.count == 1)
    }

    private static let refusals: [(reason: String, archive: [UInt8])] = [
        ("not a tar archive", []), ("not a tar archive", Array(repeating: 0x41, count: 2_000)),
        ("not with 'export'", tar("bin/sh=")),
        ("is truncated", Array(tar(layer, config, dockerList).prefix(1_540))),
        ("damaged or truncated at byte 1024", Array(tar(layer, config).prefix(1_100))),
        ("is truncated", tarEntry("a", size: [0x80, 0, 0, 0, 0] + repeatElement(0xFF, count: 7))),
        ("not a tar archive", tarEntry("a", size: Array("-1".utf8))),
        ("extended header in it is damaged", tarEntry("x", Array("0 a=b\n".utf8), type: "x")),
        ("contains no image", tar("manifest.json=[]")),
        ("not valid JSON", tar("manifest.json=[{")),
        (
            "lacks the file '/etc/passwd'",
            tar(layer, config, dockerList.replacing("&0", with: "/etc/passwd"))
        ),
        ("lacks the file 'a'", tar("a>b", config, "b>a", dockerList)),
        ("'b' is damaged", tar(layer, config, "b=other", dockerList.replacing("&0", with: "b"))),
        ("does not describe the layers", tar(layer, "{}", dockerList)),
        ("not for Linux", tar(layer, config.replacing("linux", with: "windows"), dockerList)),
        ("invalid architecture", tar(layer, config.replacing("amd64", with: #"\n"#), dockerList)),
        (
            "digest or its size is wrong",
            tar(layer, config, manifest.replacing("#0", with: "8"), index(2))
        ),
        ("digest or its size is wrong", tar(layer, config, manifest, index(2), "&0=A layer")),
        (
            "in place of a SHA-256",
            tar(layer, config, manifest.replacing("@0", with: "../x"), index(2))
        ),
        (
            "more than 256 layers",
            tar(
                layer, config,
                dockerList.replacing(#""&0""#, with: String(repeating: "1,", count: 256) + "1"))
        ),
    ]

    @Test(arguments: refusals.indices) func aBadArchiveIsRefusedWithTheReason(number: Int) {
        let (reason, bytes) = ImageArchiveTests.refusals[number]
        let error = #expect(throws: ImageFormatError.self) { try read(bytes) }
        #expect(
            error?.description.contains(reason) == true, "\(reason): \(String(describing: error))")
    }
}
