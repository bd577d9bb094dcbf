internal import Base

/// Finds what is valid in a unit file but probably does not do what its author meant.
package enum UnitWarnings {
    private static let systemdSections = [
        "Unit", "Install", "Service", "Socket", "Timer", "Path", "Mount", "Automount", "Slice",
        "Container",
    ]
    private static let ownSections = [
        "X-Martlet", "X-Fleet", "X-Service", "X-Lifecycle", "X-Network",
    ]
    /// Our option names that systemd has too.
    private static let sharedOptions = ["Conflicts", "Priority"]
    /// And those that Quadlet has.
    private static let containerOptions = ["Image", "Secret", "Memory", "Retry"]
    private static let falseValues = ["", "false", "no", "0", "off", "f", "n"]

    /// At most `Limits.faults` warnings, in the order of the file.
    package static func all(in file: UnitFile, _ spec: UnitSpec, of name: UnitName) -> [UnitFault] {
        var warnings: [UnitFault] = []
        var sections: Set<String> = []
        let kept = RelativeMount.all(in: file).map(\.target)
        for setting in file.settings where warnings.count < Limits.faults && !setting.isAttachment {
            if setting.isFileOption, kept.contains((try? FileOption(setting))?.target ?? "") {
                continue
            }
            if sections.insert(setting.section).inserted, let meant = intended(setting.section) {
                warnings.append(
                    UnitFault(
                        "this setting is in [\(setting.section)], which is ignored; "
                            + "did you mean [\(meant)]?", line: setting.line))
            }
            let message =
                setting.isSchedulingOption
                ? value(setting, name) : misplaced(setting) ?? QuadletWarnings.message(for: setting)
            if let message { warnings.append(UnitFault(message, line: setting.line)) }
        }
        warnings +=
            VolumeWarnings.all(in: file, spec, of: name) + VolumeWarnings.plainMounts(in: file)
        return Array((warnings + policies(spec).map { UnitFault($0) }).prefix(Limits.faults))
    }

    /// The known section that an unknown one resembles.
    private static func intended(_ section: String) -> String? {
        guard !systemdSections.contains(section), !ownSections.contains(section),
            !section.hasPrefix("X-Service "), section.utf8.count <= Suggestion.longest
        else { return nil }
        let word = section.split(separator: " ").first?.lowercased() ?? ""
        if let known = systemdSections.first(where: { $0.lowercased() == word }) { return known }
        let bare = word.hasPrefix("x") ? String(word.dropFirst().drop { "-_".contains($0) }) : word
        let own = ownSections.first { isNear(bare, $0.dropFirst(2).lowercased()) }
        if let own, bare != word || own != "X-Service" { return own }
        return systemdSections.first { isNear(word, $0.lowercased()) }
    }

    private static func isNear(_ word: String, _ known: String) -> Bool {
        let allowed = known.utf8.count > 5 ? 2 : 1
        return abs(word.utf8.count - known.utf8.count) <= allowed
            && Suggestion.distance(word, known) <= allowed
    }

    /// One of our options in a section that is not ours.
    private static func misplaced(_ setting: UnitFile.Setting) -> String? {
        let key = SchedulingOption.currentNames[setting.key] ?? setting.key
        guard systemdSections.contains(setting.section), !sharedOptions.contains(key),
            SchedulingOption.martletNames.contains(key),
            setting.section != "Container" || !containerOptions.contains(key)
        else { return nil }
        return "\(setting.key)= has no effect in [\(setting.section)]; move it to [X-Martlet]"
    }

    private static func value(_ setting: UnitFile.Setting, _ name: UnitName) -> String? {
        let key = SchedulingOption.currentNames[setting.key] ?? setting.key
        let words = UnitSpec.splitList(setting.value)
        let hasComment =
            key != "Health" && words.contains { $0.hasPrefix("#") || $0.hasPrefix(";") }
        let advice = hasComment ? "; a comment must be on a line of its own" : ""
        switch key {
        case "Global":
            let value = name.expand(setting.value).lowercased()
            guard !(UnitSpec.fleetTrue + falseValues).contains(value) else { return nil }
            return "'\(setting.value)' is neither yes nor no, so the unit is not global" + advice
        case "File":
            guard let option = try? FileOption(setting), !option.isReadOnly else { return nil }
            return "what the container changes in '\(option.target)' is not kept: each start gets "
                + "a fresh copy. Use ':ro', or a named volume for data"
        case "MachineID" where words.count > 1, "Spread" where words.count > 1:
            return "\(key)= takes one value, and '\(setting.value)' is read as one" + advice
        case "Conflicts", "Replaces":
            return words.first(where: matchesNoUnit).map {
                "'\($0)' in \(key)= matches no unit"
                    + (hasComment
                        ? advice : "; separate full names such as 'web.service' by spaces")
            }
        case "MachineMetadata", "Prefer", "Avoid":
            return words.first { $0.contains(",") }.map {
                "the comma in '\($0)' is part of the value; separate requirements by spaces"
            }
        default: return nil
        }
    }

    private static func matchesNoUnit(_ pattern: String) -> Bool {
        if pattern.contains(",") { return true }
        guard !pattern.contains(where: "*?[%\\".contains) else { return false }
        return (try? UnitName(pattern))?.description != Quadlet.serviceName(pattern)
    }

    private static func policies(_ spec: UnitSpec) -> [String] {
        var messages: [String] = []
        if spec.update.healthy > spec.update.deadline {
            messages.append("every update will fail: in Update=, 'healthy' exceeds 'deadline'")
        }
        if let schedule = spec.schedule, schedule.next(after: 0) == nil {
            messages.append("the job will never run: Schedule= matches no date")
        }
        return messages
    }
}
