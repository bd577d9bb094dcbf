/// The files of a plan that describe the machine: its name, addresses and time zone.
extension Plan {
    mutating func addSystemFiles(_ config: CloudConfig, _ machine: MachineFacts) {
        // As in Container Linux, a file of `write_files` is left as it is written.
        let written = Set(config.files.filter { !$0.appends }.map(\.path))
        if !written.contains(Paths.environment) {
            edit(Paths.environment, machine) { Plan.environment($0, setting: machine.variables) }
        }
        let name = hostName ?? machine.hostName
        let names = name == Names.short(name) ? name : "\(name) \(Names.short(name))"
        let lines = config.managesHosts && !name.isEmpty ? ["127.0.0.1 \(names)"] : []
        if !written.contains(Paths.hosts) || config.managesHosts {
            edit(Paths.hosts, machine) { ManagedBlock.hosts.setting(lines, in: $0) }
        }
        if let zone = config.timeZone { addTimeZone(zone, machine) }
        if let hostName {
            let content = Entry.Content.file(Array("\(hostName)\n".utf8), mode: 0o644)
            entries.append(Entry(path: Paths.hostName, content: content).permanent)
        }
    }

    /// Changes what the plan, or else the machine, has at `path`.
    private mutating func edit(
        _ path: String, _ machine: MachineFacts, _ change: ([UInt8]) -> [UInt8]
    ) {
        let missing = Entry(path: path, content: .file([], mode: 0o644))
        var entry = entries.last { $0.path == path } ?? (machine.files[path] ?? missing).permanent
        guard case .file(let bytes, let mode) = entry.content else { return }
        entry.content = .file(change(bytes), mode: mode)
        if entry.bytes != bytes { entries.append(entry) }
    }

    /// Keeps the order and all other lines.
    private static func environment(_ file: [UInt8], setting variables: Variables) -> [UInt8] {
        var lines = file.split(separator: 0x0A, omittingEmptySubsequences: false).map(Array.init)
        if lines.last?.isEmpty == true { lines.removeLast() }
        let before = lines
        for (name, value) in variables.environment.sorted(by: { $0.key < $1.key }) {
            let line = Array("\(name)=\(value)".utf8)
            let index = lines.lastIndex { $0.starts(with: "\(name)=".utf8) }
            if let index { lines[index] = line } else { lines.append(line) }
        }
        return lines == before ? file : lines.flatMap { $0 + [0x0A] }
    }

    private mutating func addTimeZone(_ zone: CloudConfig.Located<String>, _ machine: MachineFacts)
    {
        let file = "\(Paths.timeZones)/\(zone.value)"
        var exists = machine.files[Paths.timeZones] == nil || machine.files[file] != nil
        if case .directory? = machine.files[file]?.content { exists = false }
        guard exists else {
            let message =
                "unknown time zone \(quoted(zone.value)); see 'timedatectl list-timezones'"
            return diagnostics.append(Diagnostic(.error, line: zone.line, message))
        }
        entries.append(Entry(path: "/etc/localtime", content: .link(".." + file), line: zone.line))
    }
}
