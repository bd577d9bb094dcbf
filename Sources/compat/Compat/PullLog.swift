internal import Containers

/// Reads what `podman --log-level=debug pull` writes to its standard error.
///
/// When a registry answers 429, podman waits and asks again for about 100 s. Only its debug log
/// says so in the meantime.
package enum PullLog {
    /// A pull ends instead of waiting this long. podman waits 2 s and 4 s before that, unless the
    /// registry names a time, so a limit of requests a second does not fail the pull.
    package static let longestWaitSeconds = 8

    /// Whether podman would have printed the line at its usual log level.
    package static func isShown(_ line: String) -> Bool {
        let words = line.split(separator: " ", maxSplits: 2)
        return words.count < 2 || !["level=debug", "level=info"].contains(words[1])
    }

    /// Nil unless the line announces a long wait for the image's own registry. After a mirror's
    /// refusal podman goes on to the next source, so that must not end the pull.
    package static func rateLimit(in line: String, pulling image: String) -> Failure? {
        guard let start = line.firstRange(of: "Too many requests to ")?.upperBound else {
            return nil
        }
        // The rest is like "https://HOST/v2/…: sleeping for 8.000000 seconds".
        let words = line[start...].split(separator: " ")
        let registry = ImageReference(image).canonicalRepository.halves(at: "/").head
        let host = registry == "docker.io" ? "registry-1.docker.io" : registry
        guard words.count > 3, words[0].contains("://\(host)/"),
            let seconds = Int(words[3].prefix { $0 != "." }), seconds >= longestWaitSeconds
        else { return nil }
        return Failure("'\(registry)' answers 429 Too Many Requests")
    }
}
