internal import Base
internal import Client
package import ClusterModel
internal import EventLoop
package import Usage
package import Wire

extension Caller {
    /// Asks the machines what their units use. That needs no ticket, so it writes nothing to the store. A
    /// history may be on any machine; otherwise only those are asked that have one of the units.
    package func usage(
        _ request: UsageRequest, in view: ClusterView, then: @escaping (UsageReport) -> Void
    ) {
        let hosts = view.locations.filter { $0.key.hasPrefix(request.prefix) }.values.joined().map(
            \.machine)
        let others =
            request.minutes == 0 ? [] : view.machines.filter { !$1.listen.isEmpty }.map(\.key)
        let names = Set(hosts + others).sorted()
        var answers: [String: Result<MachineUsage, UsageReport.Failure>] = [:]
        let receive = { (name: String, answer: Result<MachineUsage, UsageReport.Failure>) in
            answers[name] = answer
            if answers.count == names.count { then(UsageReport(answers, view)) }
        }
        guard !names.isEmpty else { return then(UsageReport(answers, view)) }
        for name in names {
            guard let address = try? view.agentAddress(of: name) else {
                receive(
                    name,
                    .failure(.init(view.machines[name] == nil ? "it is offline" : "it has no port"))
                )
                continue
            }
            let connection = client.machine(at: address)
            connection.status(MachineStatusRequest(usage: request), within: Limits.usageTimeout) {
                [client] outcome in
                client.loop.nextTurn { connection.close() }
                receive(
                    name,
                    outcome.mapError { .init($0.message) }.flatMap {
                        $0.usage.map { .success($0) }
                            ?? .failure(.init("it runs an earlier release"))
                    })
            }
        }
    }
}
