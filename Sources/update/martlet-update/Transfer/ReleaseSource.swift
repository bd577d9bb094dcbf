import Base
import Daemon
import Fetch
import Omaha
import ReleaseBundle
import UpdateConfig
import UpdateEngine

/// Where automatic updates come from. Every method blocks.
struct ReleaseSource: Sendable {
    var kind: UpdateConfig.Source.Kind
    var url: String
    var settings: Downloader.Settings

    /// For people.
    var description: String {
        guard case .omaha(_, let group) = kind else { return URLText.redacted(url) }
        return "\(URLText.redacted(url)), group '\(group)'"
    }

    func check(on disk: BootDisk) -> UpdateAgent.Outcome {
        do {
            guard case .omaha = kind else { return .offered(try readHeader(on: disk)) }
            switch try send(nil, from: disk.runningRelease) {
            case .update(let offer):
                return .offered(try Self.candidates(offer, from: disk.runningRelease))
            case .noUpdate(let reason): return .noUpdate(reason: reason)
            case .acknowledged: throw UpdateError.failed("the response has no <updatecheck>")
            case .refused(let status): throw UpdateError.failed("the server answered '\(status)'")
            }
        } catch {
            return .unavailable("\(URLText.redacted(url)): \(error)")
        }
    }

    /// An event that is lost is not sent again: the next check shows the machine's version.
    func report(_ event: OmahaEvent, from version: String) { _ = try? send(event, from: version) }

    /// A check, unless there is an event.
    private func send(_ event: OmahaEvent?, from version: String) throws -> OmahaResponse {
        guard case .omaha(let appID, let group) = kind else { return .acknowledged }
        let request = OmahaRequest(
            appID: "{\(Omaha.normalize(id: appID))}", machineID: Self.machineID(for: appID),
            alias: ThisMachine.name,
            version: version, track: group, board: ReleaseBundle.architecture, acceptsDelta: true,
            checksForUpdate: event == nil, events: event.map { [$0] } ?? [])
        let xml = String(decoding: request.document(updater: settings.agent), as: UTF8.self)
        let body = try Downloader(settings).post(url, xml: xml, limit: Omaha.messageLimit)
        do {
            return try OmahaResponse(parsing: body)
        } catch {
            throw UpdateError.failed("the response is invalid: \(error)")
        }
    }

    /// machine-id(5) asks that the ID itself not be sent over the network.
    private static func machineID(for appID: String) -> String {
        String(SHA256.of(Array("\(ThisMachine.id) \(Omaha.normalize(id: appID))".utf8)).prefix(32))
    }

    private static func candidates(_ offer: OmahaOffer, from running: String) throws -> [Candidate]
    {
        guard ReleaseManifest.isValidName(offer.version) else {
            throw UpdateError.failed("the offered version is not \(ReleaseManifest.nameRule)")
        }
        return [running, ""].compactMap { base in
            offer.packages.first { $0.baseVersion == base }.map {
                Candidate(version: offer.version, baseVersion: base, urls: offer.urls(of: $0))
            }
        }
            + (offer.packages.contains(where: \.baseVersion.isEmpty)
                ? [] : [Candidate(version: offer.version)])
    }

    private func readHeader(on disk: BootDisk) throws -> [Candidate] {
        var reader = BundleReader(trust: .keys(try disk.trustedKeys()), depth: .stored)
        var failure: (any Error)?
        do {
            try Downloader(settings).get(url) { bytes in
                var input = bytes[...]
                do { _ = try reader.nextForThisMachine(from: &input) } catch { failure = error }
                return reader.header == nil && failure == nil
            }
        } catch {
            if error != .stopped { failure = error }
        }
        if let failure { throw failure }
        let manifest = try (reader.header ?? reader.finish()).manifest
        guard manifest.baseVersion == nil else {
            throw UpdateError.failed("it is a delta; the source must be a full bundle")
        }
        let path = url.prefix { $0 != "?" }
        let delta = "\(path).from-\(disk.runningRelease)\(url[path.endIndex...])"
        return [(disk.runningRelease, delta), ("", url)].map {
            Candidate(
                version: manifest.version, baseVersion: $0, content: manifest.content, urls: [$1])
        }
    }
}
