package import Base
package import Wire

/// The process of a command in a running container, as the OCI runtime specification describes it.
///
/// As in Docker, it is the container's own process with another command: it has its working
/// directory, variables, user and limits, unless the ticket names others.
package struct ContainerProcess {
    package struct Fault: Error, Equatable, CustomStringConvertible {
        package let description: String
    }

    /// The program is missing. `ContainerToolProbe` knows it by the code and the message.
    package struct MissingProgram: Error {
        /// A shell exits with the same code.
        package static let exitCode: Int32 = 127

        package static func message(_ program: String) -> String {
            "the container has no program '\(program)'"
        }
    }

    package private(set) var json: JSON

    /// `read` returns a file of the container, and is called only if the ticket names a user.
    package init(
        _ own: JSON, command: [String], _ ticket: CallTicket, read: (String) throws -> String
    ) throws {
        json = own
        set("args", .array(command.map(JSON.string)))
        set("terminal", .bool(!ticket.terminal.isEmpty))
        if !ticket.directory.isEmpty { set("cwd", .string(ticket.directory)) }
        if !ticket.terminal.isEmpty { assign("TERM=\(ticket.terminal)") }
        if !ticket.user.isEmpty {
            try become(ticket.user, users: read("/etc/passwd"), groups: read("/etc/group"))
        }
        for variable in ticket.environment { assign(variable) }
    }

    private var variables: [String] { json["env"]?.items?.compactMap(\.text) ?? [] }

    /// Throws if the runtime could not start it. That would exit with 255, which a script cannot tell
    /// from the command's own failure. `mode` is that of stat(2) in the container, or nil without a file.
    package func checkStart(mode: (String) -> UInt32?) throws {
        let (name, directory) = (json["args"]?.items?.first?.text ?? "", json["cwd"]?.text ?? "/")
        let paths = programPaths(of: name).map { $0.hasPrefix("/") ? $0 : "\(directory)/\($0)" }
        // The container's /proc has no "self" for the caller.
        guard !([directory] + paths).contains(where: { $0.hasPrefix("/proc/") }) else { return }
        guard PathKind(mode: mode(directory)) == .directory else {
            throw Fault(description: "it has no directory '\(directory)'")
        }
        let files = paths.compactMap(mode).filter { PathKind(mode: $0) == .file }
        guard !files.isEmpty else { throw MissingProgram() }
        guard files.contains(where: { $0 & 0o111 != 0 }) else {
            throw Fault(description: "'\(name)' is not executable")
        }
    }

    /// Where the runtime looks for the program.
    private func programPaths(of name: String) -> [String] {
        guard !name.contains("/") else { return [name] }
        let search = variables.last { $0.hasPrefix("PATH=") }?.dropFirst("PATH=".count) ?? ""
        return search.split(separator: ":", omittingEmptySubsequences: false).map {
            "\($0.isEmpty ? "." : $0)/\(name)"
        }
    }

    private mutating func set(_ name: String, _ value: JSON) {
        json = .object((json.members ?? []).filter { $0.name != name } + [.init(name, value)])
    }

    private mutating func assign(_ variable: String) {
        let start = variable.utf8.prefix { $0 != UInt8(ascii: "=") } + "=".utf8
        let others = variables.filter { !$0.utf8.starts(with: start) }
        set("env", .array((others + [variable]).map(JSON.string)))
    }

    /// `text` is `USER[:GROUP]`. A group that is named replaces all of the user's.
    private mutating func become(_ text: String, users: String, groups: String) throws {
        let parts = text.split(separator: ":", maxSplits: 1).map(String.init)
        let (users, groups) = (Account.all(in: users), Account.all(in: groups))
        let user = try Account.find(text.hasPrefix(":") ? "0" : parts[0], "user", among: users)
        let named = text.hasPrefix(":") ? parts.first : parts.dropFirst().first
        let group = try named.map { try Account.find($0, "group", among: groups).id } ?? user.group
        let more = named == nil ? groups.filter { $0.members.contains(user.name) }.map(\.id) : []
        // A HOME that the image or the service has set applies to every user.
        let earlier = users.first { $0.id == json["user"]?["uid"]?.integer }?.home ?? "/"
        if variables.allSatisfy({ !$0.hasPrefix("HOME=") || $0 == "HOME=\(earlier)" }) {
            assign("HOME=\(user.home)")
        }
        set(
            "user",
            .object([
                .init("uid", .integer(user.id)), .init("gid", .integer(group)),
                .init("additionalGids", .array(([group] + more).map(JSON.integer))),
            ]))
        let bounding = json["capabilities"]?["bounding"] ?? .array([])
        let sets = ["bounding"] + (user.id == 0 ? ["effective", "permitted"] : [])
        set("capabilities", .object(sets.map { .init($0, bounding) }))
    }
}

/// A line of /etc/passwd or /etc/group.
private struct Account {
    var name = ""
    var id: Int64
    var group: Int64 = 0
    var home = "/"
    var members: [String] = []

    static func all(in text: String) -> [Account] {
        text.split(separator: "\n").compactMap { line in
            let fields = line.split(separator: ":", omittingEmptySubsequences: false)
            guard fields.count > 3, let id = UInt32(fields[2]) else { return nil }
            return Account(
                name: String(fields[0]), id: Int64(id), group: Int64(UInt32(fields[3]) ?? 0),
                home: fields.count > 5 ? String(fields[5]) : "/",
                members: fields[3].split(separator: ",").map(String.init))
        }
    }

    /// A number needs no entry, and neither does root.
    static func find(_ word: String, _ kind: String, among all: [Account]) throws -> Account {
        let number = word == "root" ? 0 : Int32(word).flatMap { $0 < 0 ? nil : Int64($0) }
        if let found = all.first(where: { $0.name == word || $0.id == number }) { return found }
        guard let number else {
            throw ContainerProcess.Fault(
                description: "the container has no \(kind) '\(word)'; give its number instead")
        }
        return Account(id: number)
    }
}
