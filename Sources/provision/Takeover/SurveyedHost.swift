internal import Base
internal import Join

/// A machine, with whom it reaches and who reaches it. It listens on `Join.port` meanwhile.
package struct SurveyedHost: Equatable, Sendable {
    /// As ssh was given it, without the user.
    package let host: String
    package let report: HostReport
    /// The address that ssh connects to, if it does so directly and on port 22.
    package let dialled: String?
    /// Its `addresses` to which the workstation can connect, and those to which a member can.
    package var reachedByWorkstation: [String] = []
    package var reachedByCluster: [String] = []
    private var answers = FactList("")

    package init(_ host: String, _ report: HostReport, dialled: String?) {
        (self.host, self.report, self.dialled) = (host, report, dialled)
    }

    /// Takes the output of the script's `reach`.
    package mutating func noteAnswers(_ output: String) { answers = FactList(output) }

    var ownAddresses: [String] { KeptNetwork(report).addresses }

    /// Where others might reach it.
    package var addresses: [String] {
        (ownAddresses.prefix(Limits.addresses) + (dialled.map { [$0] } ?? [])).withoutRepeats
    }

    /// Its old firewall may hide the listener, and then an open SSH port has to do.
    package var hasFirewall: Bool { report.facts.has("firewall") }

    func reaches(_ other: SurveyedHost, at address: String) -> Bool {
        if let answer = answer(from: address), answer != "open" {
            return answer == other.report.bootID
        }
        // The join port of a machine that already has a cloud-config is taken, and speaks TLS.
        return answer(from: address) != nil && other.report.role == .member
            || other.hasFirewall && !ownAddresses.contains(address)
                && answers.all("reach-ssh").contains(address)
    }

    func reachesMember(at address: String) -> Bool { answer(from: address) == "open" }

    private func answer(from address: String) -> String? {
        answers.rows("reach").first { $0.first == address }?.last
    }
}
