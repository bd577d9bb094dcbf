import Base
import Foundation
import PatchKey
import Patches
import ReleaseBundle
import TLS
import Testing
import Wire

@Suite struct FormatTests {
    @Test func aPatchComesBetweenItsBaseAndTheOperatorsNextVersion() {
        let order = [
            "2~rc1", "2~rc1-0.1", "2", "2-0.1", "2-0.10", "2-1", "2-1-0.1", "2.0", "2.0-0.3",
        ]
        #expect(order.shuffled().sorted { ReleaseVersion($0) < ReleaseVersion($1) } == order)
        #expect(order.map { PatchVersion($0).description } == order)
        #expect(order.map { PatchVersion($0).number } == [0, 1, 0, 1, 10, 0, 1, 0, 3])
    }

    @Test func dpkgOrdersVersionsInTheSameWay() throws {
        let versions = [
            "1.0~rc1", "1.0", "1.0-1", "1.0-1+b1", "1.0-1+deb13u1", "1.0-1~deb13u1", "1.0a",
            "1.0+dfsg-1",
            "1.0.1", "1.10", "1.9", "1:0.9", "1.0-1-2", "01.0-10", "1.0~~", "1.0-1.1",
        ].sorted { DebianVersion($0) < DebianVersion($1) }
        let script = zip(versions, versions.dropFirst()).map {
            "dpkg --compare-versions \($0) lt \($1)"
        }
        let shell = try Process.run(
            URL(filePath: "/bin/sh"), arguments: ["-ec", script.joined(separator: ";")])
        shell.waitUntilExit()
        #expect(shell.terminationStatus == 0, "\(versions)")
    }

    @Test func aPackageListIsReadWholeOrNotAtAll() {
        let text = "# newest 1700000000\r\nlibc6\t2.41-12\tglibc\t2.41-12\r\n"
        #expect(PackageList(Array(text.utf8))?.newest == 1_700_000_000)
        for bad in ["", "libc6\t2.41", text + "a\tb\tc\t\u{1B}", text + "a b\t1\ta\t1"] {
            #expect(PackageList(Array(bad.utf8)) == nil)
        }
    }

    @Test func mutatedListsAndVersionsDoNotCrash() {
        var generator = SeededGenerator(seed: 1, name: "packages")
        var parsed = 0
        for _ in 0..<2_000 {
            var bytes = Array("# newest 17\nlibc6\t1:2.41-12~b\tglibc\t2.41-0.1\tsecurity\n".utf8)
            bytes[Int(generator.below(UInt64(bytes.count)))] = UInt8(generator.below(256))
            let text = String(decoding: bytes, as: UTF8.self)
            #expect(DebianVersion(text) == DebianVersion(text) && PatchVersion(text).number == 0)
            parsed += PackageList(bytes) == nil ? 0 : 1
        }
        #expect((1..<2_000).contains(parsed))
    }

    @Test func aManifestCarriesItsPackagesToSPDX() throws {
        var builder = BundleBuilder(level: 1)
        for part in ["root", "uki"] { builder.add(part: part, content: [1]) }
        let list = packages("libstdc++6 14.2.0-19+b1 gcc-14 14.2.0-19")
        let manifest = try builder.finish(
            version: "1", packages: list, keys: [SigningKey(derivedFrom: [1])]
        )
        .header.manifest
        #expect(manifest.packages == list)
        let package = manifest.spdx(by: "martlet", at: 0)?["packages"]?.items?.last
        #expect(
            package?["externalRefs"]?.items?.first?["referenceLocator"]?.text
                == "pkg:deb/debian/libstdc%2B%2B6@14.2.0-19%2Bb1?distro=debian-13&upstream=gcc-14%4014.2.0-19"
        )
    }

    @Test func theKeyIsTrustedOnlyWithTheCAThatItFollowsFrom() {
        let validity = Issuer.Validity(from: 0, to: 1 << 32)
        let (old, new) = (
            Issuer.makeCA(named: "CA", validity), Issuer.makeCA(named: "CA", validity)
        )
        let key = PatchKey(old).signingKey.publicKey
        var record = PatchRecord(key: key.pem, endorsement: PatchKey(old).endorsement)
        #expect(PatchKey.trusted(in: record, by: [new.certificate, old.certificate]) == key)
        #expect(PatchKey.trusted(in: record, by: [new.certificate]) == nil)
        record.key = PatchKey(new).signingKey.publicKey.pem
        #expect(PatchKey.trusted(in: record, by: [new.certificate, old.certificate]) == nil)
    }
}
