internal import Base
internal import UnitFiles
internal import Wire

extension DeploymentPlan.Entry {
    /// The value of `Image=` before and after the deployment; nil if it stays, or the unit is removed.
    package var imageChange: (old: String?, new: String)? {
        let images = [stored, wanted].map { UnitFile($0?.text ?? "").value("Container", "Image") }
        guard action != nil, let new = images[1], new != images[0] else { return nil }
        return (images[0], new)
    }

    /// The names of the variables that differ. Their values may be secret.
    private var changedVariables: [String] {
        let values = [stored, wanted].map { state in
            let file = UnitFile(state?.text ?? "")
            let plain = file.settings.filter {
                $0.section == "Container" && $0.key == "Environment"
            }
            .flatMap { UnitWords($0.value).all.compactMap(\.text) }
            return Set(plain + file.secretVariables.map { "\($0.name)=\0\($0.version)" })
        }
        return Set(values[0].symmetricDifference(values[1]).map { String($0.prefix { $0 != "=" }) })
            .sorted()
    }

    /// The targets of the attached files that differ.
    private var changedFiles: [String] {
        let mounts = [stored, wanted].map {
            (try? FileMount.all(in: UnitFile($0?.text ?? ""))) ?? []
        }
        let changed =
            mounts[0].filter { !mounts[1].contains($0) }
            + mounts[1].filter { !mounts[0].contains($0) }
        return changed.map(\.target).withoutRepeats.sorted()
    }

    /// `changes` for people, with the names of variables and files, and a new digest.
    package var details: [String] {
        let changes = changes.map { key in
            let names = key == "Environment" ? changedVariables : key == "File" ? changedFiles : []
            guard !names.isEmpty else { return key }
            return
                "\(key) (\(names.prefix(5).joined(separator: " "))\(names.count > 5 ? " …" : ""))"
        }
        guard let (old, new) = imageChange else { return changes }
        let from = old.map { ServiceImage.shortened($0) + " to " } ?? ""
        return changes.filter { $0 != "Image" } + ["Image \(from)\(ServiceImage.shortened(new))"]
    }
}
