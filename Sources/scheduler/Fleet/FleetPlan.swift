internal import Base
package import ClusterModel
internal import Plans
internal import UnitFiles
internal import Wire

/// A request to fleet's API.
package struct FleetRequest: Equatable, Sendable {
    package var method: String
    /// Path and query, as they were sent.
    package var target: String
    package var contentType: String?
    package var body: [UInt8]

    package init(method: String, target: String, contentType: String?, body: [UInt8]) {
        self.method = method
        self.target = target
        self.contentType = contentType
        self.body = body
    }
}

/// What a request comes to.
package enum FleetPlan: Equatable, Sendable {
    case answer(FleetResponse)
    /// Write these keys (nil deletes) if they are unchanged since the `ClusterView` read them, then
    /// respond.
    case write([Change], then: FleetResponse)

    package struct Change: Equatable, Sendable {
        package var key: [UInt8]
        package var value: [UInt8]?
    }

    package init(_ request: FleetRequest, _ cluster: ClusterView) {
        let halves = request.target.split(
            separator: "?", maxSplits: 1, omittingEmptySubsequences: false)
        guard let path = halves.first.flatMap(FleetPlan.path) else {
            self = .answer(.error(404, "path not found"))
            return
        }
        let handler = RequestHandler(request: request, cluster: cluster)
        do throws(FleetFault) {
            let query = try Query(halves.count > 1 ? halves[1] : "")
            self = try handler.plan(path, query)
        } catch {
            var answer = FleetResponse.error(error.status, error.message)
            answer.allowed = error.allowed
            self = .answer(answer)
        }
    }

    /// What follows the prefix of either version; nil where there is none.
    private static func path(_ text: Substring) -> [String]? {
        var parts: [String] = []
        for part in text.split(separator: "/") {
            guard let plain = try? Escape.decode(Array(part.utf8)[...], plusIsBlank: false),
                let word = String(validating: plain, as: UTF8.self)
            else { return nil }
            parts.append(word)
        }
        if parts == ["metrics"] { return parts }
        for prefix in [["fleet", "v1"], ["v1-alpha"]] where parts.starts(with: prefix) {
            return Array(parts.dropFirst(prefix.count))
        }
        return nil
    }
}

struct FleetFault: Error {
    var status: Int
    var message: String
    var allowed: [String] = []

    init(_ status: Int, _ message: String) {
        self.status = status
        self.message = message
    }
}

/// The fields of a query; of several with one name the first counts.
struct Query {
    private var fields: [(name: String, value: String)] = []

    init(_ text: Substring) throws(FleetFault) {
        for part in text.split(separator: "&") {
            let halves = part.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard let name = Query.plain(halves[0]),
                let value = Query.plain(halves.count > 1 ? halves[1] : "")
            else { throw FleetFault(400, "invalid query string") }
            fields.append((name, value))
        }
    }

    private static func plain(_ text: Substring) -> String? {
        (try? Escape.decode(Array(text.utf8)[...], plusIsBlank: true)).flatMap {
            String(validating: $0, as: UTF8.self)
        }
    }

    /// Nil when it is empty, too.
    subscript(name: String) -> String? {
        fields.first { $0.name == name }.flatMap { $0.value.isEmpty ? nil : $0.value }
    }
}

/// Handles one request against the cached cluster state.
private struct RequestHandler {
    var request: FleetRequest
    var cluster: ClusterView

    func plan(_ path: [String], _ query: Query) throws(FleetFault) -> FleetPlan {
        switch (path.first, path.count) {
        case ("units", 1):
            try requireMethod("GET")
            let names = Set(cluster.units).union(cluster.desiredStates.keys).sorted()
                .filter { cluster.desiredState(of: $0) != nil }
            let size = { cluster.desiredState(of: $0)?.text.utf8.count ?? 0 }
            return try page(of: names, "units", query, size: size) {
                cluster.entity(unit: $0).map { [$0] } ?? []
            }
        case ("units", 2):
            try requireMethod("GET", "PUT", "DELETE")
            return try unit(path[1])
        case ("state", 1):
            try requireMethod("GET")
            return try states(query)
        case ("state", 2):
            try requireMethod("GET")
            guard let state = cluster.states(of: path[1]).first else { throw notFound(path[1]) }
            return .answer(FleetResponse(200, state))
        case ("machines", 1):
            try requireMethod("GET", "PATCH")
            if request.method == "PATCH" { return try patch() }
            return try page(of: cluster.machines.keys.sorted(), "machines", query) {
                cluster.entity(machine: $0).map { [$0] } ?? []
            }
        case ("discovery", 1):
            try requireMethod("GET")
            return .answer(FleetResponse(200, DiscoveryDocument.document))
        case ("metrics", 1):
            try requireMethod("GET")
            return .answer(FleetResponse(text: cluster.metrics))
        default:
            throw FleetFault(404, "path not found; use /units, /state, /machines or /discovery")
        }
    }

    private func requireMethod(_ methods: String...) throws(FleetFault) {
        guard !methods.contains(request.method) else { return }
        var fault = FleetFault(405, "method not allowed; use \(methods.joined(separator: ", "))")
        fault.allowed = methods
        throw fault
    }

    private func notFound(_ name: String) -> FleetFault {
        FleetFault(404, "unit '\(name)' not found")
    }

    // MARK: Pages

    /// One name may produce several entities, which stay on the same page.
    private func page(
        of names: [String], _ title: String, _ query: Query, size: (String) -> Int = { _ in 0 },
        _ entities: (String) -> [JSON]
    ) throws(FleetFault) -> FleetPlan {
        guard let offset = query["nextPageToken"].map(PageToken.offset) ?? 0 else {
            throw FleetFault(400, "invalid value of nextPageToken query parameter")
        }
        let start = min(names.count, offset)
        let last = min(names.count, (start / Limits.page + 1) * Limits.page)
        var (end, bytes) = (start, 0)
        while end < last, bytes < Limits.pageBytes || end > PageToken.largestOffset {
            bytes += size(names[end])
            end += 1
        }
        var members = [JSON.Member(title, .array(names[start..<end].flatMap(entities)))]
        if end < names.count {
            members.append(.init("nextPageToken", .string(PageToken.text(offset: end))))
        }
        return .answer(FleetResponse(200, .object(members)))
    }

    private func states(_ query: Query) throws(FleetFault) -> FleetPlan {
        let machine = query["machineID"].map { cluster.machine(called: $0) ?? $0 }
        let names = cluster.locations.keys.sorted().filter { name in
            guard query["unitName"] ?? name == name else { return false }
            return cluster.locations[name]!.contains {
                $0.report != nil && (machine ?? $0.machine) == $0.machine
            }
        }
        let id = machine.map(cluster.id)
        return try page(of: names, "states", query) { name in
            cluster.states(of: name).filter { id == nil || $0["machineID"]?.text == id }
        }
    }

    // MARK: Units

    private func unit(_ name: String) throws(FleetFault) -> FleetPlan {
        switch request.method {
        case "GET":
            guard let entity = cluster.entity(unit: name) else { throw notFound(name) }
            return .answer(FleetResponse(200, entity))
        case "DELETE":
            try refuseCountedInstance(name)
            let unit = (try? UnitName(name)).flatMap { $0.description == name ? $0 : nil }
            let removals = unit.map { cluster.removals(ofUnassigned: $0) } ?? []
            let changes =
                (cluster.desiredStates[name] == nil ? [] : [change(name, nil)])
                + removals.map { FleetPlan.Change(key: $0.key, value: $0.value) }
            guard !changes.isEmpty else { throw notFound(name) }
            return .write(changes, then: FleetResponse(204))
        default: return try put(name)
        }
    }

    /// An instance that its template's count created has no record of its own to change.
    private func refuseCountedInstance(_ text: String) throws(FleetFault) {
        guard cluster.desiredStates[text] == nil, let name = try? UnitName(text),
            let template = name.template, cluster.desiredState(of: text)?.covers(name) == true
        else { return }
        throw FleetFault(
            request.method == "DELETE" ? 404 : 409,
            "'\(name)' is managed by its template; change '\(template)' instead")
    }

    private func change(_ unit: String, _ desired: DesiredUnitRecord?) -> FleetPlan.Change {
        .init(key: SystemKeys.units + Array(unit.utf8), value: desired?.encoded)
    }

    private func document() throws(FleetFault) -> JSON {
        let kind = request.contentType ?? ""
        guard kind.split(separator: ";").first?.lowercased() == "application/json" else {
            throw FleetFault(415, "unsupported content type '\(kind)'; use application/json")
        }
        do throws(JSON.Fault) {
            return try JSON(
                parsing: (try? TextFile.removingByteOrderMark(request.body)) ?? request.body)
        } catch {
            throw FleetFault(400, "invalid JSON in the body: \(error.what), at byte \(error.at)")
        }
    }

    private func put(_ text: String) throws(FleetFault) -> FleetPlan {
        let json = try document()
        guard case .object = json else { throw FleetFault(400, "the body must be a JSON object") }
        try checkFieldTypes(json)
        if let other = json["name"]?.text, !other.isEmpty, other != text {
            throw FleetFault(
                400, "the unit name '\(other)' in the body differs from '\(text)' in the path")
        }
        guard let name = try? UnitName(text), name.description == text else {
            throw FleetFault(400, "invalid unit name '\(text)'")
        }
        let state = json["desiredState"]?.text ?? ""
        let target = UnitTarget(fleetWord: state)
        guard target != nil || state.isEmpty else {
            throw FleetFault(
                400, "invalid desiredState '\(state)': expected inactive, loaded or launched")
        }
        let known = cluster.desiredStates[text]
        var desired = known ?? DesiredUnitRecord()
        let options = json["options"]?.items ?? []
        let isNew = try applyOptions(options, for: name, into: &desired, known)
        guard isNew || target != nil else {
            throw FleetFault(409, "unit '\(text)' already exists and desiredState is missing")
        }
        desired.target = target ?? desired.target
        try checkTemplate(name, desired)
        let answer = FleetResponse(isNew ? 201 : 204)
        return desired == known ? .answer(answer) : .write([change(text, desired)], then: answer)
    }

    private func checkFieldTypes(_ unit: JSON) throws(FleetFault) {
        for field in ["name", "desiredState"] {
            guard let value = unit[field], value != .null, value.text == nil else { continue }
            throw FleetFault(400, "'\(field)' must be a string")
        }
        if let options = unit["options"], options != .null, options.items == nil {
            throw FleetFault(400, "'options' must be an array")
        }
    }

    /// Applies the options to the desired state. Returns whether the unit file changed.
    private func applyOptions(
        _ options: [JSON], for name: UnitName, into desired: inout DesiredUnitRecord,
        _ known: DesiredUnitRecord?
    ) throws(FleetFault) -> Bool {
        guard !options.isEmpty else {
            guard known == nil else { return false }
            try refuseCountedInstance(name.description)
            // fleetctl sends the template's options with an instance; other clients may not.
            throw FleetFault(
                409, "unit '\(name)' not found, and the request has no options to create it from")
        }
        var faults: [UnitFault] = []
        do throws(UnitFault) {
            let text = try FleetUnitOptions.text(options)
            if let known, FleetUnitOptions.areEquivalent(text, known.text) { return false }
            desired.text = text
            faults = UnitSubmission(desired, as: name).faults
        } catch {
            faults = [error]
        }
        guard faults.isEmpty else {
            throw FleetFault(400, faults.map(\.message).joined(separator: "; "))
        }
        return true
    }

    private func checkTemplate(_ name: UnitName, _ desired: DesiredUnitRecord) throws(FleetFault) {
        guard name.isTemplate, desired.target != .inactive,
            desired.instanceCount(UnitSpec(desired.text, of: name)) == nil
        else { return }
        throw FleetFault(400, "cannot run the template '\(name)': start an instance, or set Count=")
    }

    // MARK: Metadata

    private func patch() throws(FleetFault) -> FleetPlan {
        guard let operations = try document().items, operations.count <= Limits.items else {
            throw FleetFault(
                400, "the body must be a JSON array of at most \(Limits.items) operations")
        }
        var marks: [(machine: String, mark: MachineMark)] = []
        for operation in operations {
            let (machine, label) = try parsePath(operation)
            let value = try value(operation)
            let known = marks.firstIndex { $0.machine == machine }
            if known == nil { marks.append((machine, cluster.marks[machine] ?? MachineMark())) }
            let index = known ?? marks.count - 1
            guard marks[index].mark.setLabel(label, to: value) else {
                throw FleetFault(
                    400, "a machine can have at most \(ClusterModel.Limits.labels) labels")
            }
        }
        let changes = marks.map {
            FleetPlan.Change(
                key: SystemKeys.machineMarks + Array($0.machine.utf8), value: $0.mark.encoded)
        }
        return changes.isEmpty
            ? .answer(FleetResponse(204)) : .write(changes, then: FleetResponse(204))
    }

    /// "/MACHINE/metadata/NAME"
    private func parsePath(_ operation: JSON) throws(FleetFault) -> (machine: String, label: String)
    {
        let path = operation["path"]?.text ?? ""
        let parts = path.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
        guard parts.count == 4, parts[0].isEmpty, parts[2] == "metadata", !parts[3].isEmpty else {
            throw FleetFault(400, "invalid path '\(path)': expected /MACHINE/metadata/NAME")
        }
        guard let machine = cluster.machine(called: parts[1]) else {
            throw FleetFault(400, "machine '\(parts[1])' not found")
        }
        return (machine, parts[3])
    }

    /// The label's new value; empty for a removal.
    private func value(_ operation: JSON) throws(FleetFault) -> String {
        let verb = operation["op"]?.text ?? ""
        if verb == "remove" { return "" }
        guard verb == "add" || verb == "replace" else {
            throw FleetFault(400, "invalid op '\(verb)': expected add, replace or remove")
        }
        let value = operation["value"]?.text ?? operation["value"]?["value"]?.text ?? ""
        guard !value.isEmpty else { throw FleetFault(400, "op '\(verb)' requires a value") }
        return value
    }
}

/// Where the next page starts: a page size and a page number, 16 bits each. The size is 1 after a
/// page that ended early.
enum PageToken {
    /// The largest offset that need not be a multiple of `Limits.page`.
    static let largestOffset = Int(UInt16.max)

    static func text(offset: Int) -> String {
        let size = offset.isMultiple(of: Limits.page) ? Limits.page : 1
        let numbers = [UInt16(size), UInt16(clamping: offset / size)]
        return Base64.encode(numbers.flatMap { [UInt8($0 & 255), UInt8($0 >> 8)] })
    }

    /// Nil unless it is one of ours.
    static func offset(_ text: String) -> Int? {
        guard let bytes = Base64.decode(text), bytes.count == 4 else { return nil }
        let numbers = [0, 2].map { Int(bytes[$0]) | Int(bytes[$0 + 1]) << 8 }
        return numbers[0] == Limits.page || numbers[0] == 1 ? numbers[0] * numbers[1] : nil
    }
}
