internal import Base
package import CloudConfig
internal import EventLoop
internal import Fetch
package import PlatformData

/// User data and SSH keys from URLs.
extension DataSources {
    package func download(_ url: String) throws(Diagnostic) -> SourceData {
        SourceData(name: "URL \(URLText.redacted(url))", text: try get(url))
    }

    func download(seed: String) throws(Diagnostic) -> SourceData {
        let base = seed.hasSuffix("/") ? seed : seed + "/"
        return try SourceData(noCloud: URLText.redacted(seed)) { (name) throws(Diagnostic) in
            try get(base + name, isOptional: name == "network-config")
        }
    }

    /// Follows redirects, verifies TLS and uses the proxy that the environment names.
    private func get(_ url: String, isOptional: Bool = false) throws(Diagnostic) -> [UInt8]? {
        let name = URLText.redacted(url)
        let downloader = Downloader(
            .init(agent: "martlet", timeout: Limits.downloadTimeout, caFile: nil, proxy: nil))
        let limit = CloudConfig::Limits.text
        return try retrying("cannot fetch '\(name)'") {
            var body: [UInt8] = []
            do throws(Downloader.Failure) {
                try downloader.get(url) { piece in
                    body += piece
                    return body.count <= limit
                }
                return .done(body)
            } catch {
                switch error {
                case .stopped: return .failed("it is larger than \(limit >> 20) MiB")
                case .status(404) where isOptional: return .done(nil)
                case .status(let status) where status / 100 == 4 && status != 429:
                    return .failed(error.description)
                default: return .again(error.description)
                }
            }
        }
    }

    /// The response is authorized_keys lines, or a JSON list of objects with a `key`.
    package func sshKeys(at url: String) throws(Diagnostic) -> [String] {
        let bytes = try download(url).text ?? []
        let listed = (try? JSON(parsing: bytes))?.items?.compactMap { $0["key"]?.text }
        let lines = Metadata.lines(of: listed ?? [String(decoding: bytes, as: UTF8.self)])
        if !lines.allSatisfy(Names.isSSHKey) {
            let message = "a line of \(quoted(url)) is ignored: it is not a whole SSH public key"
            report(Diagnostic(.warning, message))
        }
        return Metadata(hostName: nil, sshKeys: lines).sshKeys
    }

    enum Attempt<Value> {
        case done(Value)
        case again(String)
        case failed(String)
    }

    /// Repeats `attempt` until `timeout` has passed. `failure` begins the error message.
    func retrying<Value>(_ failure: String, _ attempt: () -> Attempt<Value>) throws(Diagnostic)
        -> Value
    {
        let deadline = Loop.clock + timeout
        var count = 0
        while true {
            switch attempt() {
            case .done(let value): return value
            case .again(let reason) where Loop.clock < deadline:
                count += 1
                if count == Limits.quietAttempts {
                    report(Diagnostic(.note, "\(failure): \(reason); retrying"))
                }
                _ = loop.run(for: Limits.retryDelay) { false }
            case .again(let reason), .failed(let reason):
                throw Diagnostic(.error, "\(failure): \(reason)")
            }
        }
    }
}
