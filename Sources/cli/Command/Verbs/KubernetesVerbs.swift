package import ArgumentParser
internal import Base
internal import Kubernetes
internal import UnitFiles
internal import Wire

package struct UnitImportVerb: Verb {
    package static let examples = [
        Example("Run what a file of manifests describes", "martlet unit import -f shop.yaml"),
        Example("See the units that it is", "martlet unit import -f shop.yaml --dry-run"),
        Example("Keep them as files", "martlet unit import -f shop.yaml --into units/"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "import", "Make units of Kubernetes' manifests, and run them.",
            more: """
                Pod, Deployment, StatefulSet, DaemonSet, Job and CronJob are taken. A container is a service that runs \
                podman, which has to be on the machines ('apt-get install podman'); one that has to look at itself by \
                HTTP or TCP needs curl or nc in its image. Volumes of 'emptyDir' are in memory, and go with the Pod; \
                a claim is a volume of podman's on the machine where the Pod began, and keeps it there. Nothing is \
                left out: what is not supported is an error with its line. 'martlet unit export kubernetes' makes the \
                same manifests of the units.
                """)
    }
    @Option(
        name: [.customShort("f"), .long],
        help: ArgumentHelp(
            "A file of manifests; '-' is standard input. May be repeated.", valueName: "path"))
    package var file: [String] = []
    @Flag(help: "Print the units, and change nothing.") package var dryRun = false
    @Option(
        help: ArgumentHelp("Write the units into this folder, and run none.", valueName: "folder"))
    package var into: String?
    @Flag(help: "Do not wait until they run.") package var noBlock = false
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        guard !file.isEmpty else { throw .misused("name a file of manifests with -f") }
        var units: [Manifests.Unit] = []
        for path in file { units += try session.units(ofManifests: path) }
        if dryRun { return session.show(units) }
        if let into { return try session.write(units, into: into) }
        let drafts = units.map {
            UnitDraft(name: $0.name, path: $0.name.description, text: $0.text)
        }
        try session.apply(drafts, noBlock: noBlock)
    }
}

extension Session {
    fileprivate func units(ofManifests path: String) throws(Complaint) -> [Manifests.Unit] {
        let bytes =
            path == "-"
            ? try Descriptor.readAll(from: 0, name: "standard input")
            : try Descriptor.readAll(path: path)
        let imported = Manifests.units(from: bytes)
        for remark in imported.remarks { note("\(path): \(remark)") }
        guard imported.faults.isEmpty else {
            throw .failed(
                "cannot import '\(path)':\n"
                    + imported.faults.map { "  \($0)" }.joined(separator: "\n"))
        }
        return imported.units
    }

    fileprivate func show(_ units: [Manifests.Unit]) {
        if isJSON {
            return print(
                .array(
                    units.map {
                        Rendering.object([
                            ("unit", .string($0.name.description)), ("text", .string($0.text)),
                        ])
                    }))
        }
        terminal.print(units.map { "# \($0.name)\n\($0.text)" }.joined(separator: "\n"))
    }

    /// Files that are there already stay.
    fileprivate func write(_ units: [Manifests.Unit], into folder: String) throws(Complaint) {
        try Descriptor.makeFolder(folder)
        let base = folder.hasSuffix("/") ? folder : folder + "/"
        for unit in units where Descriptor.exists(base + unit.name.description) {
            throw .failed(
                "'\(base)\(unit.name)' is there already and is left as it is; move it away first")
        }
        for unit in units {
            try Descriptor.writeNew(
                base + unit.name.description, Array(unit.text.utf8), mode: 0o644)
        }
        print(
            .array(units.map { .string(base + $0.name.description) }),
            or: units.map { "wrote \(base)\($0.name)" }.joined(separator: "\n"))
    }
}

package struct UnitExportNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun("export", "Units as other systems have them.", [UnitExportKubernetesVerb.self])
    }
    @OptionGroup package var reach: Reach
    package init() {}
}

package struct UnitExportKubernetesVerb: Verb {
    package static let examples = [
        Example("All units of the cluster", "martlet unit export kubernetes > cluster.yaml"),
        Example("One of them", "martlet unit export kubernetes shop:web@.service"),
        Example("Files, without a cluster", "martlet unit export kubernetes -f units/"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "kubernetes", "Print units as Kubernetes' manifests.",
            more: """
                Units that run podman, imported or written by hand, become Deployments and their like. What a manifest \
                cannot say is an error with its line, and nothing is printed. With --on-hosts such units become Pods \
                with all rights that hand them to their node's own systemd: a way to go on, not one to stay on.
                """)
    }
    @Argument(help: ArgumentHelp("Units; without one, all.", valueName: "unit"))
    package var units: [String] = []
    @Option(
        name: [.customShort("f"), .long],
        help: ArgumentHelp(
            "Files or folders in place of the cluster's units. May be repeated.", valueName: "path")
    )
    package var file: [String] = []
    @Flag(help: "Hand units that have no counterpart to the nodes' own systemd.")
    package var onHosts = false
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        let chosen = try wanted(session)
        guard !chosen.isEmpty else {
            throw .failed("there is no unit to export. Try 'martlet unit list-files'")
        }
        let exported = Manifests.manifests(of: chosen, onHosts: onHosts)
        guard exported.refused.isEmpty else {
            let lines = exported.refused.prefix(Limits.complaints).map { refusal in
                "  \(refusal.unit): " + refusal.faults.map(\.description).joined(separator: "; ")
            }
            throw .failed(
                "Kubernetes has no word for \(Spelling.count(exported.refused.count, "unit")); see --on-hosts:\n"
                    + lines.joined(separator: "\n"))
        }
        session.terminal.print(exported.manifests)
    }

    private func wanted(_ session: Session) throws(Complaint) -> [Manifests.Unit] {
        if !file.isEmpty {
            guard units.isEmpty else { throw .misused("name units or files, not both") }
            return try session.drafts(file).map { Manifests.Unit($0.name, $0.text) }
        }
        let known = try session.wishes()
        guard !units.isEmpty else {
            return known.keys.sorted().compactMap { text in
                (try? UnitName(text)).map { Manifests.Unit($0, known[text]!.wish.asFile) }
            }
        }
        var chosen: [Manifests.Unit] = []
        for word in units {
            let name = try session.unitName(word)
            // A Pod's containers come with it.
            let family = known.keys.sorted().filter {
                $0 == name.description || $0.hasPrefix("\(name.prefix)_")
            }
            guard family.contains(name.description) else {
                throw .failed("there is no '\(name)'. Try 'martlet unit list-files'")
            }
            for text in family {
                chosen.append(Manifests.Unit(try session.unitName(text), known[text]!.wish.asFile))
            }
        }
        return chosen
    }
}

extension UnitWish {
    /// Its text, with the number that 'martlet unit scale' gave it.
    fileprivate var asFile: String {
        guard count > 0 else { return text }
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
        return lines.map { $0.hasPrefix("Count=") ? "Count=\(count)" : $0 }.joined(separator: "\n")
    }
}
