package import Base
internal import ClusterModel
internal import UnitFiles
internal import Wire

/// The old and the new value of a setting that is not secret.
package struct ChangedValue: Equatable {
    /// A key of the unit file, or the name of a variable.
    let setting: String
    /// Nil if it is not set. Of a setting with several lines, these have only those that differ.
    let old: String?
    let new: String?

    package var text: String { "\(setting): \(old ?? "(none)") -> \(new ?? "(none)")" }

    package var json: JSON {
        JSON([
            "setting": .string(setting), "old": old.map(JSON.string) ?? .null,
            "new": new.map(JSON.string) ?? .null,
        ])
    }
}

/// A plan ends up in the logs of CI, so it shows only the values that cannot be a credential.
extension DeploymentPlan {
    package func values(of entry: Entry) -> [ChangedValue] {
        let replaced = {
            entries.first { $0.service.name == entry.service.name && $0.wanted == nil }
        }
        guard entry.action != nil, let wanted = entry.wanted,
            let stored = entry.stored ?? replaced()?.stored
        else { return [] }
        // While an earlier release runs, the values from outside the Compose file are plain too.
        let mayShowVariables = ProjectSecrets.obstacle(toVariablesOf: keys.project, view) == nil
        return ChangedValue.settings(from: UnitFile(stored.text), to: UnitFile(wanted.text))
            + (mayShowVariables ? ChangedValue.variables(from: stored.text, to: wanted.text) : [])
    }
}

extension ChangedValue {
    /// Commands, labels, podman's arguments, the options of mounts and files may have any text.
    private static let shownKeys: Set<String> = [
        "AddCapability", "AllowedCPUs", "Avoid", "Backup", "CPU", "CPUQuota", "Conflicts", "DNS",
        "Domain", "Drain", "DropCapability", "Ephemeral", "Exclusive", "Global", "Group",
        "HealthInterval", "HealthRetries", "HealthStartPeriod", "HealthTimeout", "HostName",
        "IngressPort", "Job", "MachineID", "MachineMetadata", "MachineOf", "Memory", "MemoryMax",
        "MemorySwapMax", "Network", "NoNewPrivileges", "Pack", "PidsLimit", "Port", "Prefer",
        "Priority", "Public", "PublishPort", "ReadOnly", "Restart", "Retry", "RunInit", "Schedule",
        "Secret", "ShmSize", "Spread", "Standby", "Sticky", "StopSignal", "StopTimeout", "Sysctl",
        "TimeoutStartSec", "TimeoutStopSec", "Tmpfs", "Ulimit", "Update", "User", "Volume",
        "WorkingDir",
    ]
    private static let shownSections = [
        LifecycleOptions.section, LifecycleOptions.updateSection, UnitNetworks.section,
        LogBudget.section,
    ]
    /// Besides those of `SecretVariable.isSecret`.
    private static let secretWords = [
        "pass", "pw", "key", "salt", "pepper", "auth", "dsn", "pin", "private", "cert", "seed",
        "sign", "hash", "licen", "cookie", "jwt", "hook", "code", "psk", "otp",
    ]
    private static let (longestSetting, longestVariable, longestWord) = (200, 40, 15)

    fileprivate static func settings(from old: UnitFile, to new: UnitFile) -> [ChangedValue] {
        let sides = [old, new].map { file in
            Dictionary(grouping: file.settings.filter(isShown), by: \.key).mapValues {
                $0.map(readable)
            }
        }
        return Set(sides[0].keys).union(sides[1].keys).sorted().compactMap { key in
            let (before, after) = (sides[0][key] ?? [], sides[1][key] ?? [])
            let (gone, added) = (list(before, without: after), list(after, without: before))
            return gone == added ? nil : ChangedValue(setting: key, old: gone, new: added)
        }
    }

    private static func isShown(_ setting: UnitFile.Setting) -> Bool {
        guard !setting.section.hasPrefix("X-File"), setting.section != RelativeMount.section,
            !setting.value.hasSuffix(":" + SecretVariable.credential)
        else { return false }
        return shownKeys.contains(setting.key) || shownSections.contains(setting.section)
    }

    private static func readable(_ setting: UnitFile.Setting) -> String {
        guard setting.key.hasPrefix("Memory") || setting.key == "ShmSize",
            let bytes = Int(setting.value), bytes > 0, bytes.isMultiple(of: 1 << 20)
        else { return setting.canonicalValue }
        return "\(bytes >> 20)M"
    }

    private static func list(_ values: [String], without others: [String]) -> String? {
        let known = Set(others)
        let text = values.filter { !known.contains($0) }.joined(separator: ", ")
        guard !text.isEmpty else { return nil }
        return text.count > longestSetting ? text.prefix(longestSetting) + " …" : text
    }

    /// Only those that the new file has in plain text: a unit of an earlier release does not say which
    /// of its own came from outside the Compose file.
    fileprivate static func variables(from old: String, to new: String) -> [ChangedValue] {
        let before = PlainVariables(old).values
        let secret = Set(UnitFile(old).secretVariables.map(\.name))
        return PlainVariables(new).values.sorted { $0.key < $1.key }.compactMap { name, value in
            let texts = [before[name], value].map { $0.map { String(decoding: $0, as: UTF8.self) } }
            guard before[name] != value, !secret.contains(name),
                texts.allSatisfy({ isHarmless(name, $0 ?? "") })
            else { return nil }
            return ChangedValue(setting: name, old: texts[0], new: texts[1])
        }
    }

    /// Compose files have passwords in plain text too. A doubt hides the value.
    private static func isHarmless(_ name: String, _ value: String) -> Bool {
        let lower = name.lowercased()
        let words = value.split { !$0.isLetter && !$0.isNumber }
        return !SecretVariable.isSecret(name: name) && !secretWords.contains { lower.contains($0) }
            && value.count <= longestVariable && words.allSatisfy { $0.count <= longestWord }
            && words.joined().count(where: \.isNumber) <= longestWord
            && value.allSatisfy { $0.isLetter || $0.isNumber || "-_.,:/".contains($0) }
    }
}
