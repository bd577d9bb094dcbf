import Base
import Client
import ClusterModel
import Dashboard
import EventLoop
import HTTP
import Logs
import ProjectOperations
import Projects
import Tickets
import UnitFiles
import Usage
import UserOperations
import Wire

/// The routes under /api/projects/. The store authorizes each change with the user's credentials, so a
/// role for one project is enough.
struct ProjectRoutes {
    let request: DashboardRequest
    let session: Sessions.Session
    let view: DashboardView
    let operations: DashboardOperations
    let began = Loop.wallClock

    private var exchange: Exchange { request.exchange }
    private var name: String { request.path[1] }

    func handle(openStream: () throws(Refusal) -> EventStream) throws(Refusal) {
        guard request.path.count > 1 || exchange.method != "GET" else {
            return exchange.answer(view.projects(request.page, visible: session.projects))
        }
        guard (2...3).contains(request.path.count) else {
            throw Refusal(404, "there is no such route")
        }
        guard session.projects?.contains(name) != false, view.cluster.projects[name] != nil else {
            throw Refusal(404, "there is no project '\(name)'")
        }
        switch (exchange.method, request.path.dropFirst(2).first) {
        case ("GET", nil): exchange.answer(view.project(name) ?? .null)
        case ("GET", "usage"): try usage()
        case ("GET", "access"): try access()
        case ("GET", "log"): try log(openStream)
        case ("POST", let action?):
            try perform(try ProjectAction(action, try request.json()), verb: action)
        default: throw Refusal(404, "there is no such route")
        }
    }

    /// The server asks with its own certificate, since a password opens no machine's port.
    private func usage() throws(Refusal) {
        let minutes = UInt32(clamping: request.number("minutes") ?? 0)
        let wanted = UsageRequest(
            prefix: name + ":", minutes: minutes, stepMinutes: 1, withDomains: true)
        try operations.run("stats", as: session, then: exchange.answer) { _, then in
            operations.own(for: session).usage(wanted, in: view.cluster) {
                then(.success($0.json(withHistory: minutes > 0)))
            }
        }
    }

    /// Which buttons the page shows.
    private func access() throws(Refusal) {
        guard !session.isGuest else {
            return exchange.answer(JSON(["change": .bool(false), "backup": .bool(false)]))
        }
        let record = SystemKeys.projects + Array("\(name):".utf8)
        let shell = Ticket(.shell, on: view.cluster.machines.keys.min() ?? "-", 0, 0).key
        try operations.run("access", as: session, then: exchange.answer) { caller, then in
            caller.isPermitted(
                .put(record, []), "check the permissions",
                then: onSuccess(else: then) { change in
                    caller.isPermitted(.put(shell, []), "check the permissions") {
                        then($0.map { JSON(["change": .bool(change), "backup": .bool($0)]) })
                    }
                })
        }
    }

    private func log(_ openStream: () throws(Refusal) -> EventStream) throws(Refusal) {
        try session.requireUser(to: "read logs")
        let time = { (name: String) in
            UInt64(min(request.number(name) ?? 0, Int.max / 1_000)) * 1_000
        }
        let ticket = CallTicket(
            lines: Limits.logLines, follow: time("until") == 0, sinceUs: time("since"),
            journal: JournalRequest(
                untilUs: time("until"),
                pattern: ProjectAction.pattern(finding: request.query["search"] ?? ""),
                withSystem: request.query["system"] != nil))
        do { _ = try LogFilter(ticket) } catch { throw Refusal(400, "invalid search: \(error)") }
        let services =
            request.query["service"].map { ["\(name):\($0.replacing(".", with: "-"))"] } ?? []
        let feed = try LogFeed(operations, as: session, isPlainText: false, into: openStream)
        ProjectOperations(name, as: feed.caller).scope(
            then: onSuccess(else: feed.end) { [name, view] scope in
                feed.start(.namespace(name, services: services), ticket, view.cluster, in: scope)
            })
    }

    private func perform(_ action: ProjectAction, verb: String) throws(Refusal) {
        try session.requireUser(to: "change a project")
        try operations.run(verb, as: session, then: exchange.answer) { caller, then in
            let project = ProjectOperations(name, as: caller)
            let begun = { (record: ProjectRecord, isNew: Bool) in
                JSON(["version": .count(record.version), "changed": .bool(isNew)])
            }
            switch action {
            case .planRollback(let version):
                project.planRollback(to: version) { then($0.map(\.json)) }
            case .rollBack(let version, let accepted):
                project.rollBack(to: version, accepting: accepted) {
                    record(
                        "roll back project '\(name)' to version \(version)", $0.map(\.json), then)
                }
            case .restart(let service):
                project.perform(.restart, service.map { [$0] } ?? []) {
                    let what =
                        "restart " + (service.map { "'\($0)' of " } ?? "") + "project '\(name)'"
                    record(what, $0.map { begun($0.record, !$0.writes.isEmpty) }, then)
                }
            case .scale(let service, let replicas):
                project.scale(service, to: replicas) {
                    let what = "scale '\(service)' of project '\(name)' to \(replicas)"
                    record(what, $0.map { begun($0.record, !$0.writes.isEmpty) }, then)
                }
            case .backUp(let volume): backUp(volume, as: caller, then: then)
            }
        }
    }

    private func backUp(_ volume: String?, as caller: Caller, then: @escaping Completion<JSON>) {
        do throws(RequestError) {
            try ProjectBackup(of: name, volume: volume, view.cluster, as: caller).run {
                let what = "back up " + (volume.map { "'\($0)' of " } ?? "") + "project '\(name)'"
                record(what, $0.map { JSON(["taken": .strings($0)]) }, then)
            }
        } catch {
            then(.failure(.request(error)))
        }
    }

    /// The server writes the timeline, because a role for one project may not.
    private func record(
        _ what: String, _ result: Result<JSON, OperationError>, _ then: @escaping Completion<JSON>
    ) {
        guard case .success = result else { return then(result) }
        operations.own(for: session).recordRequest(
            what, machine: "", units: [], project: name, at: began
        ) {
            then(result)
        }
    }
}
