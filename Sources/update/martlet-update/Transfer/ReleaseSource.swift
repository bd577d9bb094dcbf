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
            let running = disk.runningRelease
            var response = try send(nil, from: running)
            if let version = Nebraska.retryVersion(for: running, after: response) {
                response = try send(nil, from: version)
            }
            let outcome = UpdateAgent.Outcome(response, running: running, kept: KeptOffer.response)
            if case .unavailable(let reason) = outcome { throw UpdateError.failed(reason) }
            return outcome
        } catch {
            return .unavailable(message(for: error, at: url))
        }
    }

    /// Describes a failed transfer without any password or query.
    func message(for error: any Error, at url: String) -> String {
        let variables = ["http_proxy", "https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY"]
        let environment = Environment.own(variables)
        let inherited = variables.compactMap { environment[$0] }
        return TransferMessage.failure(
            "\(error)", url: url, proxies: settings.proxy.map { [$0] } ?? inherited)
    }

    /// An event that is lost is sent again only if a later check shows that the server needs it.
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
            let response = try OmahaResponse(parsing: body)
            if case .update = response { KeptOffer.save(body) }
            return response
        } catch {
            throw UpdateError.failed("the response is invalid: \(error)")
        }
    }

    /// machine-id(5) asks that the ID itself not be sent over the network.
    private static func machineID(for appID: String) -> String {
        String(SHA256.of(Array("\(ThisMachine.id) \(Omaha.normalize(id: appID))".utf8)).prefix(32))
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
