internal import Base
internal import YAML

/// Reads `coreos.units`.
extension Reader {
    mutating func units(_ value: YAML?) -> [CloudConfig.Unit] {
        let items = list(value, "units")
        guard items.count <= Limits.units else {
            error(items[Limits.units].line, "there are more than \(Limits.units) units")
            return []
        }
        var units: [CloudConfig.Unit] = []
        for item in items {
            guard let unit = unit(item) else { continue }
            guard let index = units.firstIndex(where: { $0.name == unit.name }) else {
                units.append(unit)
                continue
            }
            warning(
                unit.line,
                "'\(unit.name)' is also listed in line \(units[index].line); the two are merged")
            units[index].merge(unit)
        }
        return units.map { adapted(legacy: checked($0)) }
    }

    private mutating func unit(_ item: YAML) -> CloudConfig.Unit? {
        let values = section(
            item, "units",
            keys: ["name", "content", "command", "enable", "runtime", "mask", "drop-ins"])
        guard item.isMapping else { return nil }
        let name = requiredText("name", of: values, in: "units", line: item.line)
        var unit = CloudConfig.Unit(name: name ?? "", line: item.line)
        unit.content = text(values["content"], "content").flatMap { $0.isEmpty ? nil : $0 }
        unit.dropIns = list(values["drop-ins"], "drop-ins").compactMap { dropIn($0) }
        unit.command = command(values["command"])
        unit.isEnabled = flag(values["enable"], "enable") ?? false
        unit.isRuntime = flag(values["runtime"], "runtime") ?? false
        unit.isMasked = flag(values["mask"], "mask")
        guard let name else { return nil }
        guard Names.isUnitName(name) else {
            invalid(
                name, values["name"]?.line ?? item.line,
                "invalid unit name \(quoted(name)); use letters, digits and ':-_.\\@' with a "
                    + "suffix such as '.service'")
            return nil
        }
        return unit
    }

    private mutating func dropIn(_ item: YAML) -> CloudConfig.DropIn? {
        let values = section(item, "drop-ins", keys: ["name", "content"])
        guard item.isMapping else { return nil }
        let name = text(values["name"], "name")
        let content = text(values["content"], "content")
        if let missing = ["name", "content"].first(where: { values[$0] == nil }) {
            warning(item.line, "a drop-in without '\(missing)' is ignored")
        }
        guard let name, let content else { return nil }
        guard Names.isFileName(name) else {
            error(item.line, "invalid drop-in name \(quoted(name)); use a name such as '10-a.conf'")
            return nil
        }
        if !name.hasSuffix(".conf") {
            warning(item.line, "systemd ignores the drop-in \(quoted(name)); end it with '.conf'")
        }
        return CloudConfig.DropIn(name: name, content: content)
    }

    private mutating func command(_ value: YAML?) -> CloudConfig.UnitCommand? {
        guard let value, let text = text(value, "command"), !text.isEmpty else { return nil }
        if text == "reload-or-try-restart" { return .tryReloadOrRestart }
        if let command = CloudConfig.UnitCommand(rawValue: text) { return command }
        let known = CloudConfig.UnitCommand.allCases.map(\.rawValue)
        let hint = Suggestion.question(text, among: known)
        error(
            value.line,
            "unknown command \(quoted(text))"
                + (hint.isEmpty ? "; use one of \(known.joined(separator: ", "))" : hint))
        return nil
    }

    /// Reports settings that contradict each other or have no effect, and drops the latter.
    private mutating func checked(_ unit: CloudConfig.Unit) -> CloudConfig.Unit {
        var unit = unit
        let (line, name) = (unit.line, "'\(unit.name)'")
        let isStarted = unit.command != nil && unit.command != .stop
        if unit.isNetwork {
            if unit.command != nil || unit.isEnabled {
                warning(line, "'command' and 'enable' do not apply to the network file \(name)")
            }
            (unit.command, unit.isEnabled) = (nil, false)
        } else if unit.isMasked == true, isStarted || unit.isEnabled {
            error(line, "\(name) is masked, so it cannot be started or enabled")
        } else if unit.command != nil, unit.name.contains("@.") {
            error(line, "\(name) is a template; give the command to one of its instances")
        } else if unit.isEnabled, unit.lacksInstallSection {
            warning(line, "'enable' has no effect: \(name) has no [Install] section")
            unit.isEnabled = false
        }
        if unit.isMasked == true, unit.content != nil {
            warning(line, "the content of \(name) is ignored, because the unit is masked")
        }
        return unit
    }
}

extension CloudConfig.Unit {
    fileprivate var lacksInstallSection: Bool {
        guard let content else { return false }
        return !([content] + dropIns.map(\.content)).contains { $0.contains("[Install]") }
    }

    fileprivate mutating func merge(_ later: CloudConfig.Unit) {
        content = later.content ?? content
        dropIns += later.dropIns
        command = later.command ?? command
        isEnabled = isEnabled || later.isEnabled
        isRuntime = isRuntime || later.isRuntime
        isMasked = later.isMasked ?? isMasked
    }
}
