package import ArgumentParser
internal import Base
internal import Kubernetes
internal import UnitFiles
internal import Wire

package struct UnitImportVerb: Verb {
    package static let examples = [
        Example("Run the workloads in a manifest file", "martlet unit import -f shop.yaml"),
        Example("Print the generated units", "martlet unit import -f shop.yaml --dry-run"),
        Example("Save them as unit files", "martlet unit import -f shop.yaml --output-dir units/"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "import", "Convert Kubernetes manifests to units and start them.",
            more: """
                Supports Pod, Deployment, StatefulSet, DaemonSet, Job and CronJob. Each container \
                becomes a service that runs podman, which must be installed on the machines \
                ('apt-get install podman'). A container with an HTTP or TCP probe needs curl or \
                nc in its image. An emptyDir volume is held in memory and deleted with the Pod. A \
                persistent volume claim becomes a podman volume on the machine where the Pod \
                first started, and pins the Pod to that machine. Nothing is dropped silently: an \
                unsupported field is an error with its line number. 'martlet unit export \
                kubernetes' converts the units back to the same manifests.
                """)
    }
    @Option(
        name: [.customShort("f"), .long],
        help: ArgumentHelp(
            "A manifest file, or '-' for standard input. May be repeated.", valueName: "path"))
    package var file: [String] = []
    @Flag(help: "Print the units without submitting them.") package var dryRun = false
    @Option(
        help: ArgumentHelp(
            "Write the unit files to this directory instead of submitting them.", valueName: "dir"))
    package var outputDir: String?
    /// A hidden alias of `--output-dir`.
    @Option(help: .private) package var into: String?
    @Flag(help: "Do not wait for the units to start.") package var noBlock = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard !file.isEmpty else { throw .usage("specify a manifest file with -f") }
        var units: [Manifests.Unit] = []
        for path in file { units += try session.units(ofManifests: path) }
        if dryRun { return session.show(units) }
        if let directory = outputDir ?? into { return try session.write(units, into: directory) }
        let drafts = units.map {
            LocalUnitFile(name: $0.name, path: $0.name.description, text: $0.text)
        }
        try session.apply(drafts, noBlock: noBlock)
    }
}

extension CommandContext {
    fileprivate func units(ofManifests path: String) throws(CommandError) -> [Manifests.Unit] {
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
        terminal.print(Array(units.map { "# \($0.name)\n\($0.text)\n" }.joined().utf8))
    }

    /// Writes nothing if one of the files already exists.
    fileprivate func write(_ units: [Manifests.Unit], into folder: String) throws(CommandError) {
        try Descriptor.makeFolder(folder)
        let base = folder.hasSuffix("/") ? folder : folder + "/"
        for unit in units where Descriptor.exists(base + unit.name.description) {
            throw .failed(
                "'\(base)\(unit.name)' already exists; move or delete it first")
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
        noun(
            "export", "Export units in the formats of other systems.",
            [UnitExportKubernetesVerb.self])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

package struct UnitExportKubernetesVerb: Verb {
    package static let examples = [
        Example("Export all units of the cluster", "martlet unit export kubernetes > cluster.yaml"),
        Example("Export one unit", "martlet unit export kubernetes shop:web@.service"),
        Example(
            "Convert local unit files, without a cluster",
            "martlet unit export kubernetes -f units/"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "kubernetes", "Print units as Kubernetes manifests.",
            more: """
                Units that run podman, whether imported or written by hand, become Deployments \
                and other workload resources. A setting that a manifest cannot express is an \
                error with its line number, and nothing is printed. With --host-systemd, such \
                units become privileged Pods that run the unit under the node's own systemd. That \
                is meant as a temporary step in a migration.
                """)
    }
    @Argument(help: ArgumentHelp("The units to export. Default: all units.", valueName: "unit"))
    package var units: [String] = []
    @Option(
        name: [.customShort("f"), .long],
        help: ArgumentHelp(
            "Export this unit file or directory instead of the cluster's units. May be repeated.",
            valueName: "path")
    )
    package var file: [String] = []
    @Flag(help: "Run units that have no Kubernetes equivalent under the nodes' systemd.")
    package var hostSystemd = false
    /// A hidden alias of `--host-systemd`.
    @Flag(help: .private) package var onHosts = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let chosen = try wanted(session)
        guard !chosen.isEmpty else {
            throw .failed("no units to export. Try 'martlet unit list-files'")
        }
        let exported = Manifests.manifests(of: chosen, onHosts: hostSystemd || onHosts)
        guard exported.refused.isEmpty else {
            let lines = exported.refused.prefix(Limits.verifyMessages).map { refusal in
                "  \(refusal.unit): " + refusal.faults.map(\.description).joined(separator: "; ")
            }
            throw .failed(
                "cannot convert \(Formatting.count(exported.refused.count, "unit")) to Kubernetes "
                    + "manifests; see --host-systemd:\n"
                    + lines.joined(separator: "\n"))
        }
        session.terminal.print(exported.manifests)
    }

    private func wanted(_ session: CommandContext) throws(CommandError) -> [Manifests.Unit] {
        if !file.isEmpty {
            guard units.isEmpty else { throw .usage("specify units or --file, not both") }
            return try session.localUnitFiles(file).map { Manifests.Unit($0.name, $0.text) }
        }
        let known = try session.storedUnits()
        guard !units.isEmpty else {
            return known.keys.sorted().compactMap { text in
                (try? UnitName(text)).map { Manifests.Unit($0, known[text]!.spec.asFile) }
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
                throw .failed("unit '\(name)' not found. Try 'martlet unit list-files'")
            }
            for text in family {
                chosen.append(Manifests.Unit(try session.unitName(text), known[text]!.spec.asFile))
            }
        }
        return chosen
    }
}

extension UnitWish {
    /// The unit file, with `Count=` as set by 'martlet unit scale'.
    fileprivate var asFile: String {
        guard count > 0 else { return text }
        let lines = text.split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r\n" }
        return lines.map { $0.hasPrefix("Count=") ? "Count=\(count)" : $0 }.joined(separator: "\n")
    }
}
