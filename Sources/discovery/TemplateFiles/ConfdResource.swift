internal import Base
internal import Daemon
internal import Glibc
internal import TOML
internal import Templates

/// One table of a confd configuration file. As in confd, keys match in any case.
private struct ConfdTable {
    let file: String
    let entries: [TOML.Entry]

    init(loading file: String) throws(TemplateResourceError) {
        self.file = file
        do {
            let bytes = try SmallFile.read(file, limit: Limits.resourceFile)
            entries = try TOML.parse(try TextFile.decode(bytes))
        } catch let fault as TOML.Fault {
            throw TemplateResourceError(message: "\(file):\(fault.line): \(fault.message)")
        } catch {
            throw TemplateResourceError(message: "\(file): cannot read the file: \(error)")
        }
    }

    private init(_ file: String, _ entries: [TOML.Entry]) {
        (self.file, self.entries) = (file, entries)
    }

    func value<Value>(
        _ key: String, wanted: String, _ convert: (TOML.Value) -> Value?
    ) throws(TemplateResourceError) -> Value? {
        guard let node = entries.last(where: { $0.key.lowercased() == key })?.node else {
            return nil
        }
        if let value = convert(node.value) { return value }
        throw TemplateResourceError(message: "\(file):\(node.line): '\(key)' must be \(wanted)")
    }

    /// Nil also for an empty string.
    func string(_ key: String) throws(TemplateResourceError) -> String? {
        try value(key, wanted: "a string", \.string).flatMap { $0.isEmpty ? nil : $0 }
    }

    func isSet(_ key: String) throws(TemplateResourceError) -> Bool {
        try value(key, wanted: "true or false") {
            if case .bool(let flag) = $0 { flag } else { nil }
        }
            ?? false
    }

    func table(_ key: String) throws(TemplateResourceError) -> ConfdTable? {
        try value(key, wanted: "a table") {
            if case .table(let entries) = $0 { ConfdTable(file, entries) } else { nil }
        }
    }
}

extension TOML.Value {
    fileprivate var string: String? {
        if case .string(let text) = self, !text.utf8.contains(0) { text } else { nil }
    }
}

/// The settings of confd.toml that decide which keys a resource reads and which commands run.
private struct ConfdSettings {
    var prefix: String?
    var backend: String?
    var skipsCommands = false

    init(in directory: String?) throws(TemplateResourceError) {
        guard let path = directory.map({ "\($0)/\(TemplateResource.confdSettingsName)" }),
            System.exists(path)
        else { return }
        let table = try ConfdTable(loading: path)
        guard try !table.isSet("noop") else {
            throw TemplateResourceError(
                message: "\(path): 'noop' is not supported; remove it, and preview changes with "
                    + "'martlet template render --diff'")
        }
        (prefix, backend) = (try table.string("prefix"), try table.string("backend"))
        skipsCommands = try table.isSet("sync-only")
    }
}

/// Reads confd's template resources: `conf.d/NAME.toml`, with the template in `templates/`.
extension TemplateResource {
    static let confdSettingsName = "confd.toml"

    private static let confdKeys = [
        "src", "dest", "keys", "prefix", "mode", "uid", "gid", "owner", "group", "check_cmd",
        "reload_cmd",
    ]

    init(confd path: String) throws(TemplateResourceError) {
        guard let table = try ConfdTable(loading: path).table("template"),
            let source = try table.string("src"), let destination = try table.string("dest")
        else {
            throw TemplateResourceError(
                message: "\(path): a confd resource needs a [template] table with 'src' and 'dest'")
        }
        let directory = SlashPath.directory(System.absolute(path))
        let root = TemplateResource.confdRoot(above: directory)
        let settings = try ConfdSettings(in: root)
        self.init(
            file: path, template: TemplateResource.find(source, root, directory),
            target: System.absolute(destination), timeout: Limits.confdCommand, dialect: .confd)
        try readKeys(table, settings)
        try readPermissions(table)
        if !settings.skipsCommands { try readCommands(table) }
        warnings = table.entries.filter { !Self.confdKeys.contains($0.key.lowercased()) }.map {
            "\(path):\($0.node.line): ignoring the unknown key '\($0.key)'"
                + Suggestion.question($0.key, among: Self.confdKeys)
        }
    }

    /// The directory that contains conf.d, which may have subdirectories.
    private static func confdRoot(above directory: String) -> String? {
        let names = directory.split(separator: "/")
        return names.lastIndex(of: "conf.d").map { names[..<$0].map { "/\($0)" }.joined() }
    }

    /// A resource outside of conf.d has its template beside it, or in ../templates.
    private static func find(_ source: String, _ root: String?, _ directory: String) -> String {
        let directories =
            root.map { ["\($0)/templates"] } ?? [directory, "\(directory)/../templates"]
        let paths = directories.map { SlashPath.clean("\($0)/\(source)") }
        return (paths + (source.hasPrefix("/") ? [source] : [])).first(where: System.exists)
            ?? paths[0]
    }

    /// Unless confd.toml names one of etcd's APIs, a key is read from both keyspaces.
    private mutating func readKeys(
        _ table: ConfdTable, _ settings: ConfdSettings
    ) throws(TemplateResourceError) {
        let ownPrefix = try table.string("prefix")
        prefix = SlashPath.clean("/" + (settings.prefix ?? ownPrefix ?? ""))
        let names = try table.value("keys", wanted: "an array of strings") { value -> [String]? in
            guard case .array(let items) = value else { return nil }
            let names = items.compactMap(\.value.string)
            return names.count == items.count ? names : nil
        }
        let paths = Set((names ?? []).map { SlashPath.clean("\(prefix)/\($0)") }).sorted()
        keys = settings.backend == "etcdv3" ? [] : paths
        storeKeys = settings.backend == "etcd" ? [] : paths
    }

    /// As in confd, the default owner is the user that renders the file.
    private mutating func readPermissions(_ table: ConfdTable) throws(TemplateResourceError) {
        func identity(_ number: String, _ name: String) throws(TemplateResourceError) -> String? {
            let id = try table.value(number, wanted: "a number from 0 to \(UInt32.max - 1)") {
                if case .integer(let id) = $0, id >= -1, id < UInt32.max { id } else { nil }
            }
            if let id, id >= 0 { return "\(id)" }
            return try table.string(name)
        }
        let user = try identity("uid", "owner") ?? "\(geteuid())"
        owner = user + ":" + (try identity("gid", "group") ?? "\(getegid())")
        let wanted = "a string with an octal mode, such as \"0644\""
        mode = try table.value("mode", wanted: wanted) { $0.string.flatMap(Self.confdMode) } ?? nil
    }

    /// A Go integer literal, of which confd applies only the permission bits. The inner nil is for
    /// an empty string, and the outer for an invalid one.
    private static func confdMode(_ text: String) -> UInt32?? {
        guard !text.isEmpty else { return .some(nil) }
        let radix = ["0x": 16, "0o": 8, "0b": 2][text.lowercased().prefix(2)]
        let number = UInt32(
            text.dropFirst(radix == nil ? 0 : 2), radix: radix ?? (text.hasPrefix("0") ? 8 : 10))
        return number.map { $0 & 0o777 }
    }

    private mutating func readCommands(_ table: ConfdTable) throws(TemplateResourceError) {
        (check, reload) = (try table.string("check_cmd"), try table.string("reload_cmd"))
        _ = try checkCommand(for: target)
    }
}
