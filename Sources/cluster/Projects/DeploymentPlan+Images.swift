internal import UnitFiles
internal import Wire

extension DeploymentPlan.Entry {
    /// The value of `Image=` before and after the deployment; nil if it stays, or the unit is removed.
    package var imageChange: (old: String?, new: String)? {
        let images = [stored, wanted].map { UnitFile($0?.text ?? "").value("Container", "Image") }
        guard action != nil, let new = images[1], new != images[0] else { return nil }
        return (images[0], new)
    }

    /// `changes` for people, with a new digest.
    package var details: [String] {
        guard let (old, new) = imageChange else { return changes }
        let from = old.map { ServiceImage.shortened($0) + " to " } ?? ""
        return changes.filter { $0 != "Image" } + ["Image \(from)\(ServiceImage.shortened(new))"]
    }
}
