import Base
import ClusterModel
import Dashboard
import EventLoop
import HTTP
import OmahaServer
import UnitFiles
import Wire

/// The routes under /api/; see docs/reference/dashboard.md.
final class DashboardAPI {
    private typealias Request = DashboardRequest

    private let mirror: DashboardMirror
    private let sessions: Sessions
    private let operations: DashboardOperations
    private let uploads: Uploads
    private var currentUpload: String?
    private var streams: [EventStream] = []
    private var timer: Timer?

    init(
        _ mirror: DashboardMirror, _ sessions: Sessions, _ operations: DashboardOperations,
        _ uploads: Uploads, on loop: Loop
    ) {
        (self.mirror, self.sessions, self.operations, self.uploads) = (
            mirror, sessions, operations, uploads
        )
        sessions.projectNames = { [unowned mirror] in mirror.view.cluster.projects.keys.sorted() }
        timer = Timer(on: loop) { [unowned self] _ in tick() }
        timer?.start(every: Limits.changeInterval)
    }

    func handle(_ exchange: Exchange, allowsGuest: Bool) throws(Refusal) {
        let request = try Request(exchange)
        if request.path == ["session"], exchange.method == "POST" {
            return try sessions.signIn(
                try request.json(), from: "\(exchange.listenerNumber)", allowsGuest: allowsGuest
            ) {
                exchange.answer($0.map { .object([.init("token", .string($1))] + $0.members) })
            }
        }
        sessions.find(request.token) { [self] result in
            do throws(Refusal) {
                let session = try result.get()
                guard !exchange.isOver else { return }
                try route(request, session)
            } catch {
                exchange.refuse(error)
            }
        }
    }

    private func route(_ request: Request, _ session: Sessions.Session) throws(Refusal) {
        guard request.path.first != "projects" else {
            let routes = ProjectRoutes(
                request: request, session: session, view: mirror.view, operations: operations)
            return try routes.handle { () throws(Refusal) in try open(request, isOfChanges: false) }
        }
        guard session.projects == nil || [["session"], ["changes"]].contains(request.path) else {
            throw Refusal(403, "'\(session.user)' may see only projects")
        }
        request.exchange.method == "GET" ? try read(request, session) : try change(request, session)
    }

    private func read(_ request: Request, _ session: Sessions.Session) throws(Refusal) {
        let (view, exchange, path) = (mirror.view, request.exchange, request.path)
        let name = path.dropFirst().first ?? ""
        switch (path.first ?? "", path.count, path.last ?? "") {
        case ("session", 1, _): exchange.answer(.object(session.members))
        case ("changes", 1, _): try open(request, isOfChanges: true).send(status)
        case ("overview", 1, _): exchange.answer(view.overview(mirror.database, mirror.history))
        case ("machines", 1, _): exchange.answer(view.machines(request.page))
        case ("clients", 1, _): exchange.answer(mirror.database.clients(request.page))
        case ("applications", 1, _): exchange.answer(view.applications(request.page))
        case ("applications", 2, _):
            exchange.answer(try found(view.application(fullName(name)), "application", name))
        case ("units", 1, _): exchange.answer(view.units(request.page))
        case ("services", 1, _): exchange.answer(view.services(request.page))
        case ("volumes", 1, _): exchange.answer(view.volumes(request.page))
        case ("machines", 2, _): exchange.answer(try found(view.machine(name), "machine", name))
        case ("units", 2, _): exchange.answer(try found(view.unit(fullName(name)), "unit", name))
        case ("machines", 3, "slots"), ("machines", 3, "why"):
            try operations.updateStatus(of: name, explains: path[2] == "why", as: session) {
                exchange.answer($0)
            }
        case ("units", 3, "why"):
            try operations.explain(unit: name, as: session) { exchange.answer($0) }
        case ("units", 3, "log"):
            try session.requireUser(to: "read logs")
            try operations.followLogs(of: name, as: session) {
                () throws(Refusal) in try open(request, isOfChanges: false)
            }
        case ("releases", 1, _):
            exchange.answer(
                JSON([
                    "rollout": view.rollout, "patches": view.patches, "files": uploads.json,
                    "applications": mirror.database.applicationsJSON,
                ]))
        case ("events", 1, _):
            exchange.answer(
                view.timeline(
                    machine: request.query["machine"], unit: request.query["unit"].map(fullName),
                    project: request.query["project"],
                    before: Int64(request.number("before") ?? .max),
                    limit: min(max(1, request.number("limit") ?? 200), 1_000),
                    isFolded: request.query["fold"] != nil, hasSteps: request.query["steps"] != nil)
            )
        default: throw Refusal(404, "there is no such route")
        }
    }

    private func fullName(_ unit: String) -> String { (try? UnitName(unit))?.description ?? unit }

    private func found(_ json: JSON?, _ kind: String, _ name: String) throws(Refusal) -> JSON {
        guard let json else { throw Refusal(404, "there is no \(kind) '\(name)'") }
        return json
    }

    private func change(_ request: Request, _ session: Sessions.Session) throws(Refusal) {
        let (exchange, path) = (request.exchange, request.path)
        if path == ["session"], exchange.method == "DELETE" {
            sessions.signOut(request.token)
            return exchange.answer(JSON([:]))
        }
        guard session.mayWrite else { throw Refusal(403, "'\(session.user)' may only read") }
        switch (exchange.method, path.first ?? "", path.count) {
        case ("POST", "actions", 2):
            let action = try DashboardAction(
                path[1], try request.json(), files: uploads.names, in: uploads.folder)
            let verb = DashboardAction.verb(of: path[1])
            return try operations.perform(action, verb: verb, as: session) { exchange.answer($0) }
        case ("PUT", "files", 2):
            try uploads.append(
                exchange.body, to: path[1], at: request.number("offset") ?? 0,
                size: request.number("size") ?? exchange.body.count, current: &currentUpload)
        case ("DELETE", "files", 2):
            let packages = mirror.database.applications.values.flatMap(\.files)
            guard !packages.contains(where: { $0.url.isEmpty && $0.name == path[1] }) else {
                throw Refusal(
                    409,
                    "'\(path[1])' is offered to Omaha clients; see 'martlet update-server remove'")
            }
            try uploads.delete(path[1])
        default: throw Refusal(404, "there is no such route")
        }
        exchange.answer(JSON([:]))
    }

    // MARK: Server-sent events

    private var status: JSON {
        JSON([
            "changes": .count(mirror.changes), "stale": mirror.staleness.map(JSON.string) ?? .null,
        ])
    }

    private func open(_ request: Request, isOfChanges: Bool) throws(Refusal) -> EventStream {
        guard streams.count < Limits.streams else { throw Refusal(503, "too many pages are open") }
        streams.append(
            EventStream(
                request.exchange, token: request.token, isOfChanges: isOfChanges,
                headers: DashboardServer.headers))
        return streams.last!
    }

    /// Sends the status even if nothing has changed, so that a page notices when it stops.
    private func tick() {
        for stream in streams where stream.isOver { stream.close() }
        streams.removeAll { $0.isOver }
        for stream in streams {
            if stream.isOfChanges { stream.send(status) }
            sessions.find(stream.token) { if case .failure = $0 { stream.close() } }
        }
    }
}
