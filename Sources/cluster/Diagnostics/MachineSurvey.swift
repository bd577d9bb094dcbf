internal import Base
package import Client
package import EventLoop
package import Wire

/// Asks many machines for their parts of a support bundle, `Limits.parallelMachines` at a time.
package final class MachineSurvey {
    package struct Target: Equatable, Sendable {
        /// Nil for a machine that is known only by its address.
        package var name: String?
        package var address: Address

        package init(name: String?, address: Address) {
            (self.name, self.address) = (name, address)
        }
    }

    package typealias Each = (Target, Result<MachineDiagnosticsResponse, ClientFailure>) -> Void

    private let client: Client
    private let request: MachineDiagnosticsRequest
    private let each: Each
    private var waiting: ArraySlice<Target>
    private var open = 0
    /// No machine is asked after this, so the survey takes at most twice one machine's time.
    private let deadline: Instant
    private let timeout: Instant.Span

    package init(
        _ targets: [Target], _ request: MachineDiagnosticsRequest, with client: Client,
        each: @escaping Each
    ) {
        (self.client, self.request, self.each, waiting) = (client, request, each, targets[...])
        let asked = Instant.Span.seconds(UInt64(request.timeoutSeconds))
        timeout = Instant.Span(nanoseconds: asked.nanoseconds + Limits.transferTime.nanoseconds)
        deadline = Loop.clock + timeout
        askMore()
    }

    /// The members' addresses. Behind NAT the configured ones lead to the same machines, so they
    /// count only if the store has listed fewer.
    package static func stores(listed: [String], configured: [Address]) -> [String] {
        listed.count < configured.count ? listed + configured.map(\.description) : listed
    }

    /// The machines with an address, and the hosts of `stores` that are not among them.
    package static func targets(
        machines: [(name: String, address: String?)], stores: [String]
    ) -> [Target] {
        let port = StoreRecords.machinePort
        var targets: [Target] = []
        for (name, text) in machines {
            guard let text,
                let address = (try? Address(text, defaultPort: port))
                    ?? (try? Address("[\(text)]", defaultPort: port)),
                !targets.contains(where: { $0.address == address })
            else { continue }
            targets.append(Target(name: name, address: address))
        }
        var hosts = targets.compactMap(\.address.hostName)
        for store in stores.compactMap({ try? Address($0) }) where !store.isLoopback {
            guard let host = store.hostName, !hosts.contains(host) else { continue }
            hosts.append(host)
            targets.append(Target(name: nil, address: .host(host, port: port)))
        }
        return targets
    }

    package var isFinished: Bool { open == 0 && waiting.isEmpty }

    private func askMore() {
        while open < Limits.parallelMachines, let target = waiting.popFirst() {
            guard Loop.clock < deadline else {
                each(target, .failure(.timedOut(timeout, because: nil, mayHaveHappened: false)))
                continue
            }
            open += 1
            let connection = client.machine(at: target.address)
            connection.diagnostics(request, within: timeout) { [self] outcome in
                connection.close()
                open -= 1
                each(target, outcome)
                askMore()
            }
        }
    }
}

extension Address {
    fileprivate var hostName: String? { if case .host(let host, _) = self { host } else { nil } }
}
