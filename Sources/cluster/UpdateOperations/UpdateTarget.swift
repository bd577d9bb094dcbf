internal import Base
package import Client
internal import ClusterModel
internal import ClusterOperations
internal import Daemon
package import EventLoop
package import UserOperations
package import Wire

/// One machine's martlet-update.
package struct UpdateTarget {
    /// For messages: "this machine", or a name in quotes.
    package var name: String
    /// Nil for a machine that is offline.
    package var address: Address?
    /// Its name in the cluster, if it was found there.
    package var machine = ""

    package var isLocal: Bool { if case .unix? = address { true } else { false } }

    package init(name: String, address: Address?, machine: String = "") {
        (self.name, self.address, self.machine) = (name, address, machine)
    }

    static let offline = OperationError.failed("the machine is offline")

    /// The message is only the reason.
    func error(_ failure: ClientFailure) -> OperationError {
        let isDenied = failure.code == .notPermitted || isLocal && failure.isConnectionDenied
        return .machine(reason(failure), isDenied: isDenied)
    }

    package func reason(_ failure: ClientFailure) -> String {
        switch failure {
        case .refused(let error, _): TerminalText.escape(error.message)
        case .unreachable where isLocal && failure.isConnectionDenied:
            "permission denied on \(address!). Run this command as root"
        case .unreachable where isLocal:
            "\(failure.message). Check that martlet-update is running on this machine, "
                + "or choose another with --machine"
        case .unreachable:
            "\(failure.message). Check 'systemctl status martlet-update' on that machine; it opens its "
                + "port only in a cluster with certificates"
        default: failure.message
        }
    }
}

extension UpdateTarget {
    /// Uses the address that the machine's scheduler gives to others. A machine without certificates
    /// gives its loopback address, and can only be reached from itself.
    package init(_ machine: String, _ record: MachineRecord?) {
        self.init(name: "'\(TerminalText.escape(machine))'", address: nil, machine: machine)
        guard let record else { return }
        let isOwn = (try? Address(record.listen))?.isLoopback == true && record.id == ThisMachine.id
        address =
            isOwn
            ? .unix(UpdateLimits.socket) : .host(record.reachableHost, port: UpdateLimits.port)
    }

    /// Finds an online machine by its name or ID.
    package static func find(
        _ name: String, as caller: Caller, then: @escaping Completion<UpdateTarget>
    ) {
        ClusterReader(RecordKind.scheduling, optional: [.updates]).read(
            with: caller.client, caller.policy,
            then: onSuccess(of: "read the units and machines", else: then) {
                snapshot throws(RequestError) in
                let known = try snapshot.view.resolveMachine(name)
                guard let record = snapshot.view.machines[known] else {
                    throw .failed(
                        "machine '\(known)' is offline. To connect to it directly, use --address")
                }
                then(.success(UpdateTarget(known, record)))
            })
    }
}

extension [UpdateTarget] {
    package typealias Call = (MachineConnection, @escaping Client.Then<UpdateStatusResponse>) ->
        Void

    /// Calls the machines at once, and completes with a result for each. The call must have a timeout.
    package func ask(
        through client: Client, _ call: Call,
        then: @escaping ([Result<UpdateStatusResponse, OperationError>]) -> Void
    ) {
        var results = map { _ in Result<UpdateStatusResponse, _>.failure(UpdateTarget.offline) }
        let connections = map { $0.address.map(client.machine) }
        var open = 1
        let completed = {
            open -= 1
            guard open == 0 else { return }
            client.loop.nextTurn {
                for connection in connections { connection?.close() }
                then(results)
            }
        }
        for case (let index, let connection?) in connections.enumerated() {
            open += 1
            call(connection) { result in
                results[index] = result.mapError(self[index].error)
                completed()
            }
        }
        completed()
    }
}
