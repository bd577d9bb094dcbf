internal import Base
internal import ImageCatalog
internal import UnitFiles

/// Compares a service's stored unit file with the wanted one, apart from its lifecycle and its
/// relative mounts.
struct TextComparison {
    private let name: UnitName
    private let files: [UnitFile]
    private let old: UnitSpec
    private let new: UnitSpec

    init(_ stored: String, _ wanted: String, of name: UnitName) {
        (self.name, files) = (name, [UnitFile(stored), UnitFile(wanted)])
        (old, new) = (UnitSpec(files[0], of: name), UnitSpec(files[1], of: name))
    }

    /// Whether the stored file serves for the wanted number of instances too.
    var runsAlike: Bool { isAlike(apartFrom: nil) }

    /// Earlier releases did not write the networks.
    var onlyAddsNetworks: Bool {
        old.networks == nil && new.networks != nil && isAlike(apartFrom: UnitNetworks.section)
    }

    private func isAlike(apartFrom section: String?) -> Bool {
        let settings = files.map { file in
            TextComparison.canonical(
                file.settings.filter { !isIgnored($0) && $0.section != section })
        }
        return settings[0] == settings[1] && updatesAlike
    }

    /// A rollback writes the policies of volumes and the options of domains in an order of its own.
    private static func canonical(_ settings: [UnitFile.Setting]) -> [[String]] {
        let policies = ["Standby", "Backup"]
        let ordered =
            settings.filter { !policies.contains($0.key) }
            + policies.flatMap { key in settings.filter { $0.key == key } }
        return ordered.map { [$0.section, $0.key, $0.canonicalValue] }
    }

    /// Whether the stored file is of a release that looked at no image and gave a container none of
    /// Docker's defaults.
    var isFromEarlierRelease: Bool {
        let isLabelled = files.map { file in
            file.settings.contains { $0.key == "Label" && $0.value.contains("com.docker.compose.") }
        }
        return !isLabelled[0] && isLabelled[1]
    }

    /// Whether both do the same work: one command in one image, with the same inputs. `pin` is the
    /// digest that the stored file has got for its tag.
    func doesSameWork(pin: String?) -> Bool {
        let images = files.map { ImageName($0.value("Container", "Image") ?? "") }
        let digest = images[0].digest ?? pin
        let isSameImage =
            digest == nil ? images[0].tag == images[1].tag : digest == images[1].digest
        let inputs = files.map {
            $0.settings.filter(isInput).map { [$0.section, $0.key, $0.value] }
        }
        return images[0].repository == images[1].repository && isSameImage && inputs[0] == inputs[1]
    }

    /// A volume without a name may come from the image.
    private func isInput(_ setting: UnitFile.Setting) -> Bool {
        let keys = ["Entrypoint", "Exec", "Environment", "User", "WorkingDir", "Mount", "Volume"]
        let isAnonymous = setting.value.hasPrefix("\(name.namespace ?? "")..")
        return setting.section == "Container" && keys.contains(setting.key) && !isAnonymous
            || setting.section.hasPrefix("X-File") || setting.key == "Secret"
    }

    /// "All at once" is written as the number of instances.
    private var updatesAlike: Bool {
        var policy = old.update
        if old.count != new.count, policy.parallel >= old.count ?? 1,
            new.update.parallel >= new.count ?? 1, (policy.surge > 0) == (new.update.surge > 0)
        {
            (policy.parallel, policy.surge) = (new.update.parallel, new.update.surge)
        }
        let paces = files.map { $0.value(LifecycleOptions.updateSection, "Pace") }
        return policy == new.update && (paces[0] == nil || paces[0] == paces[1])
    }

    private func isIgnored(_ setting: UnitFile.Setting) -> Bool {
        let sections = [
            LifecycleOptions.section, LifecycleOptions.updateSection, RelativeMount.section,
        ]
        return sections.contains(setting.section)
            || setting.section == "X-Martlet" && ["Count", "Update"].contains(setting.key)
            || name.isTemplate && onlyPreparesScaling(setting)
    }

    /// Earlier releases wrote these settings differently for one replica and for several. Their
    /// files stay until a second replica needs the new ones, so that nothing runs again for them.
    private func onlyPreparesScaling(_ setting: UnitFile.Setting) -> Bool {
        let (isSingle, value) = (new.count ?? 1 <= 1, setting.value)
        guard isSingle || old.count ?? 1 > 1 else { return false }
        let label = name.prefix.drop { $0 != ":" }.dropFirst()
        let variables = [UnitAddress.hostNameVariable, UnitAddress.addressVariable]
        switch (setting.section, setting.key) {
        case ("Container", "HostName") where value == label: return true
        case ("Container", "HostName"), ("Container", "AddHost"), ("Service", "Environment"):
            return variables.contains { value.contains($0) }
        case ("X-Martlet", "Conflicts"): return isSingle && value == "\(label)@*.service"
        case ("X-Martlet", "MachineOf"):
            return new.volumes.isEmpty && value == name.instance(1).description
        default: return false
        }
    }
}
