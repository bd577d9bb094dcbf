internal import Base
internal import Client
package import ClusterModel
internal import Tickets
internal import UnitFiles
package import UserOperations
internal import VolumeControl
internal import Volumes
internal import Wire

/// Has a member back up a project's volumes now, as `martlet volume backup` does for one.
package final class ProjectBackup {
    private let caller: Caller
    private let machine: String
    private let view: ClusterView
    /// The IDs of the sets of volumes that are left.
    private var open: ArraySlice<String>
    private var taken: [String] = []
    private var call: TicketedCall?

    /// Without a `volume`, it takes all that have not turned their backups off. The view needs the store's
    /// members.
    package init(of project: String, volume: String?, _ view: ClusterView, as caller: Caller)
        throws(RequestError)
    {
        let groups = view.volumeGroups.filter { group in
            group.data.namespace == project && !group.data.volumes.isEmpty
                && (volume.map { group.data.volumes.map(\.name).contains($0) }
                    ?? group.wantsBackups(hasTarget: true))
        }
        guard !groups.isEmpty else {
            throw .failed(
                "project '\(project)' has no \(volume.map { "volume '\($0)'" } ?? "volume") to back up"
            )
        }
        if let group = groups.first(where: { !$0.isOnline(view.machines) }) {
            throw .failed(
                "cannot back up \(group.data.names): its machine '\(group.machine)' is offline")
        }
        let members = (view.store?.members ?? []).map {
            view.machines.machine(ofMember: $0.name, at: $0.peerAddress)
        }
        guard let machine = members.filter({ view.machines[$0]?.copiesVolumes == true }).min()
        else {
            throw .failed(
                "cannot take a backup: no member is online and has a release that backs up volumes")
        }
        (self.caller, self.machine, self.view, open) = (
            caller, machine, view, groups.map(\.data.id)[...]
        )
    }

    /// Completes with a phrase for each backup. It keeps itself alive until then.
    package func run(then: @escaping Completion<[String]>) {
        call = nil
        guard let id = open.popFirst() else { return then(.success(taken)) }
        do throws(RequestError) {
            let address = try view.agentAddress(of: machine)
            var (output, errors) = ([UInt8](), [UInt8]())
            let command = Ticket.backupCommand + ["--json", "--volumes", "--now", "--only", id]
            call = TicketedCall(
                caller.client, to: address, .shell, on: machine, CallTicket(arguments: command),
                onOutput: {
                    output += $0.output.prefix(max(0, Tickets::Limits.output - output.count))
                    errors += $0.errors.prefix(
                        max(0, UserOperations::Limits.errorText - errors.count))
                },
                then: { [self] outcome in
                    let code = outcome.mapError {
                        OperationError.machine(
                            "the backup on '\(machine)' has not finished: \($0.message). Try again",
                            isDenied: $0.code == .notPermitted)
                    }
                    call = nil
                    onSuccess(else: then) { [self] (code: UInt32) throws(RequestError) in
                        try finish(code, output, errors)
                        run(then: then)
                    }(code)
                })
        } catch {
            then(.failure(.request(error)))
        }
    }

    private func finish(_ code: UInt32, _ output: [UInt8], _ errors: [UInt8]) throws(RequestError) {
        guard code == 0 else { throw .failed(TicketedCall.reason(errors, code: code)) }
        let names = (try? JSON(parsing: output))?["taken"]?.items?.compactMap(\.text) ?? []
        guard !names.isEmpty else {
            throw .failed("the volume has just changed, and no backup was taken. Try again")
        }
        taken += names
    }
}
