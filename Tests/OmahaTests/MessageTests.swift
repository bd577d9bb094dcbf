import Foundation
import Omaha
import Testing

@Suite struct MessageTests {
    private func sample(_ name: String) throws -> [UInt8] {
        let folder = URL(filePath: #filePath).deletingLastPathComponent()
        return Array(try Data(contentsOf: folder.appending(path: "../Fuzz/OmahaCorpus/\(name)")))
    }

    @Test func aRequestOfUpdateEngineIsRead() throws {
        let bytes = try sample("request.xml")
        let request = try #require(try OmahaRequest.parse(bytes).first)
        #expect(Omaha.normalize(id: request.appID) == "11111111-2222-4333-8444-555555555555")
        #expect(
            (request.version, request.track, request.board, request.alias) == (
                "100.2.0", "beta", "amd64-usr", "rack1-n07"
            ))
        #expect(
            request.checksForUpdate && request.pings && request.acceptsDelta
                && request.events == [.rebooted])
        let windows = Array(("\u{FEFF}" + String(decoding: bytes, as: UTF8.self)).utf8).replacing(
            [10], with: [13, 10])
        #expect(try OmahaRequest.parse(windows) == [request] && omahaViolation(bytes) == nil)
    }

    @Test func anOfferIsRead() throws {
        guard case .update(let offer) = try OmahaResponse(parsing: try sample("response.xml"))
        else { throw CocoaError(.coderValueNotFound) }
        #expect(offer.version == "100.3.0" && offer.packages[0].size == 4_194_304)
        #expect(
            offer.urls(of: offer.packages[0]) == [
                "http://mirror-a.example/100.3.0/os.gz", "https://mirror-b.example/100.3.0/os.gz",
            ])
    }

    @Test(arguments: [
        ("1", String?.some("1.0.0")), ("2026.01", "2026.1.0"), ("1.10~rc1", "1.10.0-rc1"),
        ("1.2.3", nil), ("1.2.3.4", nil), ("v1", nil), ("1..2", nil), ("", nil),
    ])
    func aVersionThatNebraskaRefusesIsCompleted(version: String, semantic: String?) {
        let refusal = OmahaResponse.refused(Nebraska.registrationFailed)
        #expect(Nebraska.retryVersion(for: version, after: refusal) == semantic)
        #expect(Nebraska.retryVersion(for: version, after: .noUpdate(reason: "")) == nil)
    }

    @Test func markupStaysText() throws {
        let request = OmahaRequest(
            appID: "\"><x y='", machineID: "&amp;", alias: "a\nb", version: "<!--", track: "]]>")
        #expect(try OmahaRequest.parse(request.document(updater: "t")) == [request])
    }

    @Test(arguments: [
        ("", "not XML"), ("<response protocol='3.0'><app>", "not XML"), ("<html/>", "root element"),
        ("<response protocol='2.0'/>", "protocol"), ("<response protocol='3.0'/>", "no <app>"),
        ("<!DOCTYPE r [<!ENTITY a 'b'>]><response protocol='3.0'/>", "DOCTYPE"),
        ("<response protocol='3.0' a='&b;'/>", "undefined entity"),
        (String(repeating: "<a>", count: 5_000), "nests deeper"),
        (String(repeating: " ", count: 70_000), "is over"),
        (
            "<response protocol='3.0'><app><updatecheck status='ok'/></app></response>",
            "lacks a version"
        ),
    ])
    func badResponsesAreRefused(text: String, reason: String) {
        let error = #expect(throws: OmahaError.self) {
            try OmahaResponse(parsing: Array(text.utf8))
        }
        #expect(error?.description.contains(reason) == true)
    }

    @Test func aServerCannotNameALocalFile() throws {
        let text = String(decoding: try sample("response.xml"), as: UTF8.self).replacing(
            "http://mirror-a", with: "file:///etc")
        #expect(throws: OmahaError.self) { try OmahaResponse(parsing: Array(text.utf8)) }
    }
}
