import Base
import ClusterModel
import OmahaServer
import Testing
import Wire

@Suite struct ApplicationEditTests {
    private let release = ApplicationEdit.addRelease(OmahaPackage(version: "2", name: "2.update"))

    /// Applies the edits to Martlet's own application, in order.
    private func apply(_ edits: ApplicationEdit...) throws -> OmahaApplication {
        var pairs: [KeyValue] = []
        for edit in edits { pairs = [try edit.apply(to: "martlet", among: pairs).0] }
        return OmahaApplication.decode(pairs)[0].application
    }

    @Test func aNewChannelGetsAGroup() throws {
        let application = try apply(
            release, .setChannel("stable", version: "2"),
            .group("stable", channel: nil, stages: "5%:1h", maxFailures: nil),
            .pause(group: "stable"))
        let group = try #require(application.groups.first)
        #expect(application.target(of: group) == "2" && group.paused)
        #expect(group.stagesText == "5%:3600s,100%" && group.maxFailurePercent == 10)
    }

    @Test func theWriteIsGuardedByTheRevisionThatWasRead() throws {
        var pair = try release.apply(to: "martlet", among: []).0
        #expect(pair.modRevision == 0)
        pair.modRevision = 7
        #expect(try release.apply(to: "martlet", among: [pair]).0.modRevision == 7)
    }

    private func file(_ name: String, board: String = "", url: String = "", size: UInt64 = 1)
        -> ApplicationEdit
    {
        .addFile(OmahaPackage(version: "2", board: board, name: name, url: url, size: size))
    }

    @Test func furtherFilesOfAVersionFollowItsPayload() throws {
        let application = try apply(
            file("os", board: "a"), file("oem"), file("os-b", board: "b"), file("oem", size: 2))
        #expect(application.packages.map(\.name) == ["os", "os-b"])
        #expect(application.extraFiles == [OmahaPackage(version: "2", name: "oem", size: 2)])
        #expect(try apply(file("os"), file("oem"), .remove(.release, "2")).files == [])
        #expect(throws: RequestError.self) { try apply(file("os"), file("oem", url: "http://a/")) }
    }

    @Test func nothingIsReplacedWithoutAWord() throws {
        let application = try apply(file("os"), file("oem"))
        var pair = KeyValue(key: application.key)
        pair.value = application.encoded
        let cases = [
            (release, "replaces the earlier 'os'"),
            (file("oem", size: 2), "replaces the earlier 'oem'"),
            (file("os", url: "http://a/"), "add its 1 extra file again"),
        ]
        for (edit, text) in cases {
            #expect(try edit.apply(to: "martlet", among: [pair]).1.contains(text))
        }
    }

    @Test(arguments: ["0s", "soon", "720h"]) func aBadSilenceIsRefused(text: String) {
        #expect(throws: RequestError.self) {
            try ApplicationEdit.group(
                "a", channel: nil, stages: nil, maxFailures: nil, maxSilence: text)
        }
    }

    @Test func impossibleEditsAreRefused() {
        #expect(throws: RequestError.self) { try apply(.setChannel("stable", version: "2")) }
        #expect(throws: RequestError.self) { try apply(.resume(group: "absent")) }
        #expect(throws: RequestError.failed("cannot remove release '2': channel 'a' uses it")) {
            try apply(release, .setChannel("a", version: "2"), .remove(.release, "2"))
        }
        #expect(throws: RequestError.self) {
            try ApplicationEdit.group("a", channel: nil, stages: "9%:1h,5%:1h", maxFailures: nil)
        }
    }
}
