package import ArgumentParser
internal import Base
internal import Client
internal import ClusterModel
internal import ClusterOperations
package import CommandBase
internal import EventLoop
internal import Wire

package struct TopVerb: Verb {
    package static let examples = [
        Example("Show live activity", "martlet store top"),
        Example("Print one sample as JSON", "martlet store top --once --json"),
        Example("Refresh every five seconds", "martlet store top --interval 5s"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "top", "Show live store activity.",
            more: """
                Polls every member, once a second by default, and shows requests per second by \
                method, the latency of each write stage on the leader (median and 99th percentile \
                over the interval), the leader, lagging and unreachable members, client \
                connections, slow operations and alarms. Press 'q' to quit. If the output is not a \
                terminal, samples are printed one after another.
                """)
    }

    @Flag(help: "Take two samples --interval apart, print the rates and exit.") package var once =
        false
    @Option(help: ArgumentHelp("The time between samples. Default: 1s.", valueName: "time"))
    package var interval: DurationArgument?
    /// A hidden alias of `--interval`.
    @Option(help: .hidden) package var every: DurationArgument?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let sampler = TopSampler(session)
        var before: TopSample?
        let screen = LiveScreen(session, every: (interval ?? every)?.span ?? .seconds(1))
        defer { screen.end() }
        try screen.run(once: once) { stop throws(CommandError) in
            let now = try sampler.look(stop)
            defer { before = now }
            return once && before == nil ? nil : TopReport(now, since: before)
        }
    }
}

/// Asks all members for what they have to say.
private final class TopSampler {
    private let session: CommandContext
    private var found: [UInt64: TopSample.Member] = [:]
    private var silent: [(address: Address, why: String)] = []
    private var members: MemberListResponse?
    private var open = 0

    init(_ session: CommandContext) { self.session = session }

    private var policy: CallPolicy {
        let span = min(
            session.globalOptions.timeout?.span ?? CommandBase.Limits.timeout,
            CommandBase.Limits.memberTimeout)
        return CallPolicy(timeout: span, rounds: 1)
    }

    /// Ends early when `stop` says so.
    func look(_ stop: () -> Bool) throws(CommandError) -> TopSample {
        let client = try session.client()
        found = [:]
        silent = []
        open = 1
        client.members(policy) { outcome in
            self.open -= 1
            self.members = (try? outcome.get()) ?? self.members
        }
        for address in client.addresses { ask(client, address) }
        settle(stop)
        for member in members?.members ?? [] where found[member.id] == nil {
            for address in member.clientAddresses.compactMap({ try? Address($0) })
            where !client.addresses.contains(address) {
                ask(client, address)
            }
        }
        settle(stop)
        return TopSample(at: session.loop.now, members: rows)
    }

    private func settle(_ stop: () -> Bool) {
        while open > 0, !stop() {
            _ = session.loop.run(for: CommandBase.Limits.keyEvery) { self.open == 0 }
        }
    }

    private func ask(_ client: Client, _ address: Address) {
        open += 1
        client.status(of: address, policy) { outcome in
            self.open -= 1
            switch outcome {
            case .failure(let failure):
                self.silent.append((address, TopSampler.why(failure)))
            case .success(let status): self.heard(status, client, address)
            }
        }
    }

    private static func why(_ failure: ClientFailure) -> String {
        guard case .unreachable(let tried) = failure, let first = tried.first else {
            return failure.message
        }
        return first.reason
    }

    private func heard(_ status: StatusResponse, _ client: Client, _ address: Address) {
        let id = status.header?.memberID ?? 0
        guard found[id] == nil else { return }
        found[id] = TopSample.Member(id: id, name: StoreReport.name(status), status: status)
        open += 2
        client.metrics(of: address, policy) { outcome in
            self.open -= 1
            guard let answer = try? outcome.get() else { return }
            self.found[id]?.metrics = MetricsText(String(decoding: answer.text, as: UTF8.self))
        }
        client.slowOperations(of: address, policy) { outcome in
            self.open -= 1
            guard let answer = try? outcome.get() else { return }
            self.found[id]?.slow = answer.operations
        }
    }

    /// Members in order of their names, with those that do not answer.
    private var rows: [TopSample.Member] {
        guard let members else {
            return found.keys.sorted().map { found[$0]! }
                + silent.map { .init(id: 0, name: $0.address.description, why: $0.why) }
        }
        return members.members.map { member in
            var row =
                found[member.id]
                ?? .init(id: member.id, name: member.name, why: why(member))
            if row.name.isEmpty { row.name = Hex.id(member.id) }
            row.isLearner = member.learner
            return row
        }.sorted { ($0.name, $0.id) < ($1.name, $1.id) }
    }

    private func why(_ member: MemberInfo) -> String {
        let tried = member.clientAddresses.compactMap { try? Address($0) }
        return silent.last { tried.contains($0.address) }?.why ?? "no known client address"
    }
}
