import Foundation
import Testing
import UnitFiles

/// The unit files that `martlet compose up` of 66f1161e has stored keep their meaning.
@Suite struct ReleasedUnitTests {
    private func read(_ unit: String) throws -> (file: UnitFile, spec: UnitSpec) {
        let path = URL(filePath: #filePath).deletingLastPathComponent()
            .appending(path: "../Compatibility/66f1161e/units/\(unit).container")
        let file = UnitFile(try String(contentsOf: path, encoding: .utf8))
        var faults: [UnitFault] = []
        let spec = UnitSpec(file, of: try UnitName("blog:\(unit).service"), &faults)
        #expect(faults.isEmpty)
        return (file, spec)
    }

    @Test func aServiceKeepsItsNetworkItsLogAndItsImage() throws {
        let (file, spec) = try read("web")
        #expect(spec.networks?.names == ["blog_back"])
        #expect(spec.networks?.isInternal == true)
        #expect(LogBudget(file) == LogBudget(fileSize: 1 << 20, files: 3))
        let image = try #require(ServiceImage(file))
        #expect(image.name == "files:2")
        #expect(image.reference.hasPrefix("localhost/files:2@sha256:"))
    }

    @Test func aServiceKeepsItsMountsAndItsSecretVariables() throws {
        let file = try read("web").file
        let mounts = RelativeMount.all(in: file)
        #expect(mounts.map(\.volume.name) == ["blog.large", "blog.motd", "blog.site"])
        #expect(mounts.map(\.isFile) == [false, true, false])
        #expect(mounts.allSatisfy { $0.access == .owner })
        #expect(RelativeMount.attached(in: file).map(\.target) == ["/motd", "/site"])
        #expect(file.secretVariables == [SecretVariable("TOKEN", version: 2)])
    }

    @Test func aServiceThatEndsKeepsItsLifecycle() throws {
        let options = try read("setup").spec.lifecycleOptions
        #expect(options.ending == .onSuccess)
        #expect(options.overlap == .no)
    }

    @Test func aTemplateKeepsItsPace() throws {
        var spec = try read("idle@").spec
        spec.count = 5
        #expect(spec.lifecycleOptions.overlap == .replicas)
        #expect(spec.updatesQuickly)
        #expect(spec.surplus == 0)
    }
}
