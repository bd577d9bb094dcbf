package import Omaha
internal import ReleaseBundle

extension UpdateAgent.Outcome {
    /// What an Omaha server's response to a check means. `kept` is the last response that had an offer.
    package init(_ response: OmahaResponse, running: String, kept: OmahaResponse?) {
        switch response {
        case .update:
            let candidates = response.candidates(from: running)
            self =
                candidates.isEmpty
                ? .unavailable("the offered version is not \(ReleaseManifest.nameRule)")
                : .offered(candidates)
        case .noUpdate(let reason): self = .noUpdate(reason: reason)
        case .acknowledged: self = .unavailable("the response has no <updatecheck>")
        case .refused(Nebraska.inProgress):
            self = .inProgress(kept?.candidates(from: running) ?? [])
        case .refused(Nebraska.registrationFailed):
            self = .unavailable(
                "the server answered '\(Nebraska.registrationFailed)'. Nebraska takes only versions such as 1.2.3, and this machine has '\(running)'"
            )
        case .refused(let status):
            self =
                Nebraska.postponements[status].map { .noUpdate(reason: $0) }
                ?? .unavailable("the server answered '\(status)'")
        }
    }
}

extension OmahaResponse {
    /// The delta comes before the full bundle. The list is empty unless a valid version is offered.
    fileprivate func candidates(from running: String) -> [Candidate] {
        guard case .update(let offer) = self, ReleaseManifest.isValidName(offer.version) else {
            return []
        }
        let listed = [running, ""].compactMap { base in
            offer.packages.first { $0.baseVersion == base }.map {
                Candidate(version: offer.version, baseVersion: base, urls: offer.urls(of: $0))
            }
        }
        return listed.last?.baseVersion == ""
            ? listed : listed + [Candidate(version: offer.version)]
    }
}
