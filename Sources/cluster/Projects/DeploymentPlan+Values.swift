package import Base
internal import ClusterModel
internal import UnitFiles
internal import Wire

/// The old and the new value of a setting that is not secret.
package struct ChangedValue: Equatable {
    /// A key of the unit file.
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

/// A plan ends up in the logs of CI, so it shows only the settings that cannot hold a credential.
extension DeploymentPlan {
    package func values(of entry: Entry) -> [ChangedValue] {
        let replaced = {
            entries.first { $0.service.name == entry.service.name && $0.wanted == nil }
        }
        guard entry.action != nil, let wanted = entry.wanted,
            let stored = entry.stored ?? replaced()?.stored
        else { return [] }
        return ChangedValue.settings(from: UnitFile(stored.text), to: UnitFile(wanted.text))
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
    private static let longestSetting = 200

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
            !setting.isValuesSecret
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

}
