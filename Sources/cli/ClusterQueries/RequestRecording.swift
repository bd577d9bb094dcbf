package import Base
internal import Client
internal import CommandBase
internal import EventLoop
internal import Timeline
package import Wire

extension CommandContext {
    /// Adds to the timeline who has changed these keys, if they are of units, machines or releases.
    func recordRequest(_ what: String, changing keys: [[UInt8]], at time: Instant) {
        let names = { (prefix: [UInt8]) in
            keys.filter { $0.starts(with: prefix) }.map {
                String(decoding: $0.dropFirst(prefix.count), as: UTF8.self)
            }
        }
        let (units, machines) = (names(SystemKeys.units), names(SystemKeys.machineMarks))
        let isOfReleases = [SystemKeys.updates, SystemKeys.key("omaha/")].contains {
            !names($0).isEmpty
        }
        guard !units.isEmpty || !machines.isEmpty || isOfReleases else { return }
        // Several commands describe their change in the same words.
        let subjects = (units + machines).map { "'\($0)'" }.joined(separator: ", ")
        let action = subjects.isEmpty ? "\(what) (\(verbName))" : "\(verbName) \(subjects)"
        recordRequest(
            what.contains(verbName) ? what : action,
            machine: machines.count == 1 ? machines[0] : "", units: units, at: time)
    }

    /// The command has succeeded whatever happens here: the user may lack the permission for the timeline.
    package func recordRequest(
        _ what: String, machine: String, units: [String] = [], at time: Instant
    ) {
        let policy = CallPolicy(timeout: CommandBase.Limits.releaseTimeout)
        let status: AuthStatusResponse? = try? call("ask who calls") {
            $0.accessStatus(policy, then: $1)
        }
        guard let status else { return }
        var event = TimelineEvent(
            .request, "asked to \(what)", machine: machine, units: units, at: time)
        event.user = requester(status)
        let key = TimelineEvent.key(revision: status.header?.revision ?? 0, salt: Loop.seed())
        let _: PutResponse? = try? call("record the request") {
            $0.put(PutRequest(key: key, value: event.encoded), policy, then: $1)
        }
    }

    /// The dashboard's user, the store's, or else the local one.
    package func requester(_ status: AuthStatusResponse) -> String {
        variable("MARTLET_REQUESTER").map { "\($0) (dashboard)" }
            ?? (status.caller.isEmpty ? variable("USER") ?? "anonymous" : status.caller)
    }
}
