package import Base
internal import Client
internal import EventLoop
internal import Timeline
internal import Wire

extension Caller {
    /// Adds to the timeline who has changed these keys, if they are of units, machines or releases.
    func recordRequest(
        _ what: String, changing keys: [[UInt8]], at time: Instant, then: @escaping () -> Void
    ) {
        let names = { (prefix: [UInt8]) in
            keys.filter { $0.starts(with: prefix) }.map {
                String(decoding: $0.dropFirst(prefix.count), as: UTF8.self)
            }
        }
        let (units, machines) = (names(SystemKeys.units), names(SystemKeys.machineMarks))
        let isOfReleases = [SystemKeys.updates, SystemKeys.key("omaha/")].contains {
            !names($0).isEmpty
        }
        guard !units.isEmpty || !machines.isEmpty || isOfReleases else { return then() }
        // Several commands describe their change in the same words.
        let subjects = (units + machines).map { "'\($0)'" }.joined(separator: ", ")
        let action = subjects.isEmpty ? "\(what) (\(verb))" : "\(verb) \(subjects)"
        recordRequest(
            what.contains(verb) ? what : action,
            machine: machines.count == 1 ? machines[0] : "", units: units, at: time, then: then)
    }

    /// Failures are ignored: the change has been made, and the user may lack the permission for the
    /// timeline.
    package func recordRequest(
        _ what: String, machine: String, units: [String], project: String = "", at time: Instant,
        then: @escaping () -> Void
    ) {
        let policy = CallPolicy(timeout: Limits.recordTimeout)
        client.accessStatus(policy) { result in
            guard let status = try? result.get() else { return then() }
            var event = TimelineEvent(
                .request, "asked to \(what)", machine: machine, units: units, at: time)
            (event.user, event.project) = (origin.requester(status), project)
            let key = TimelineEvent.key(revision: status.header?.revision ?? 0, salt: Loop.seed())
            client.put(PutRequest(key: key, value: event.encoded), policy) { _ in then() }
        }
    }
}
