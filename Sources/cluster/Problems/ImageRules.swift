internal import Base
internal import ClusterModel
internal import ImageCatalog
internal import Patches
internal import UnitFiles
internal import Wire

extension ClusterView {
    /// A lost image is an error if a unit needs it. A machine of an earlier release keeps no images,
    /// and one that is offline may.
    func imageFindings(_ reboots: PlannedReboots) -> [Finding] {
        guard !pushedImages.images.isEmpty else { return [] }
        let able = machineNames.count { machines[$0]?.keepsImages != false }
        let wanted = min(able, ImageCatalog::Limits.copies)
        return imageSummaries(in: nil, fewerCopiesThan: wanted).map { image in
            let problem = image.copies == 0 ? lost(image) : degraded(image)
            return Finding(problem, after: Limits.reaction).excused(if: !reboots.machines.isEmpty)
        }
    }

    private func lost(_ image: ImageSummary) -> Problem {
        let users = image.units.isEmpty ? "" : "; used by \(image.units.joined(separator: ", "))"
        let namespace = image.namespace.isEmpty ? "" : " --namespace \(image.namespace.shellWord)"
        // Units pull such an image from its registry meanwhile.
        let isPulled = image.tags.isEmpty && !image.origins.isEmpty
        let push =
            image.repository == ReleaseBuilder.repository
            ? "martlet update patches on"
            : "martlet image push \((image.tags.first ?? image.repository).shellWord)\(namespace)"
        // The leader has it pulled again, which `up` does too and then says what is in the way.
        let pull = projects[image.namespace] == nil ? "martlet image list" : "martlet compose up"
        return problem(
            of: image, .imageLost, image.units.isEmpty || isPulled ? .warning : .error,
            "has no complete copy on the machines that are online\(users)",
            run: isPulled
                ? pull
                : image.repository.hasPrefix(FileImage.repositoryPrefix)
                    ? "martlet compose up" : push)
    }

    private func degraded(_ image: ImageSummary) -> Problem {
        let failure = pushedImages.inventories.filter { !$0.value.failure.isEmpty }
            .min { $0.key < $1.key }
        return problem(
            of: image, .imageDegraded, .warning,
            "has only one copy" + (failure.map { "; on '\($0.machine)': \($1.failure)" } ?? ""),
            run: "martlet image list")
    }

    private func problem(
        of image: ImageSummary, _ kind: Problem.Kind, _ severity: Problem.Severity, _ cause: String,
        run command: String
    ) -> Problem {
        let place = image.namespace.isEmpty ? "" : "of the namespace '\(image.namespace)' "
        return Problem(
            "image/\(image.namespace)/\(image.repository)@\(image.digest)", kind, severity,
            .init(.image, image.names[0]), place + cause, run: command)
    }
}
