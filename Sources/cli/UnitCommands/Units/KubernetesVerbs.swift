package import ArgumentParser
internal import Base
internal import ClusterQueries
package import CommandBase
internal import Daemon
internal import Kubernetes
internal import Plans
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
                Supports Pod, Deployment, ReplicaSet, ReplicationController, StatefulSet, DaemonSet, \
                Job, CronJob, Service, ConfigMap and Secret. Each container becomes a unit that runs \
                podman. A Service becomes a service with a route, and must be imported together with \
                the workloads that it selects. ConfigMaps and Secrets are stored as secrets. An \
                emptyDir volume is held in memory. A persistent volume claim becomes a podman volume \
                on the machine where the Pod first started, and pins the Pod to that machine. What has \
                no effect here gets a warning; what would run wrongly is an error with its line \
                number. 'martlet unit export kubernetes' converts the units back to manifests.
                """)
    }
    @Option(
        name: [.customShort("f"), .long],
        help: ArgumentHelp(
            "A manifest file, a directory of them, or '-' for standard input. May be repeated.",
            valueName: "path"))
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
        let imported = try session.convert(manifests: file)
        let (units, secrets) = (imported.flatMap(\.units), imported.flatMap(\.secrets))
        if dryRun {
            for secret in secrets { session.note("would store the secret '\(secret.name)'") }
            return session.show(units)
        }
        if let directory = outputDir ?? into {
            return try session.write(units, secrets, into: directory)
        }
        let drafts = units.map {
            LocalUnitFile(name: $0.name, path: $0.name.description, text: $0.text)
        }
        for draft in drafts { _ = try draft.check() }
        for secret in secrets {
            try session.putSecret(secret.name, secret.value)
            session.note("stored the secret '\(secret.name)'")
        }
        if try session.apply(drafts, noBlock: noBlock) < drafts.count, !secrets.isEmpty {
            session.note(
                "running Pods get changed files and Secrets only after 'martlet unit restart'")
        }
    }
}

extension CommandContext {
    fileprivate func convert(manifests arguments: [String]) throws(CommandError) -> [Manifests
        .Imported]
    {
        let paths = arguments.flatMap { path in
            let names = (try? SmallFile.names(in: path))?.filter { name in
                [".yaml", ".yml", ".json"].contains { name.hasSuffix($0) }
            }
            return names?.map { "\(path)/\($0)" } ?? [path]
        }
        guard !paths.isEmpty else { throw .failed("no .yaml, .yml or .json files found") }
        let files = try paths.map { (path) throws(CommandError) in
            path == "-"
                ? try Descriptor.readAll(from: 0, name: "standard input")
                : try Descriptor.readAll(path: path)
        }
        for (path, bytes) in zip(paths, files) where ForeignFile(bytes) == .compose {
            throw ForeignFile.compose.refusal(of: path)
        }
        let results = Manifests.units(fromFiles: files)
        var lines: [String] = []
        for (path, imported) in zip(paths, results) {
            for remark in imported.remarks { note("warning: \(path): \(remark)") }
            guard !imported.faults.isEmpty else { continue }
            lines += ["cannot import '\(path)':"] + imported.faults.map { "  \($0)" }
        }
        guard lines.isEmpty else { throw .failed(lines.joined(separator: "\n")) }
        return results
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
    fileprivate func write(
        _ units: [Manifests.Unit], _ secrets: [Manifests.Secret], into folder: String
    )
        throws(CommandError)
    {
        try Descriptor.makeFolder(folder)
        let base = folder.hasSuffix("/") ? folder : folder + "/"
        let paths = units.map { "\(base)\($0.name)" } + secrets.map { "\(base)\($0.name).secret" }
        for path in paths where Descriptor.exists(path) {
            throw .failed("'\(path)' already exists; move or delete it first")
        }
        for (path, unit) in zip(paths, units) {
            try Descriptor.writeNew(path, Array(unit.text.utf8), mode: 0o644)
        }
        for (path, secret) in zip(paths.dropFirst(units.count), secrets) {
            try Descriptor.writeNew(path, secret.value, mode: 0o600)
            note("store it before the units start: martlet secret put \(secret.name) \(path)")
        }
        print(
            .array(paths.map(JSON.string)), or: paths.map { "wrote \($0)" }.joined(separator: "\n"))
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
            let name = try UnitLookup.name(word, session) { known[$0.description] != nil }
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

extension DesiredUnitRecord {
    /// The unit file, with `Count=` as set by 'martlet unit scale'.
    fileprivate var asFile: String {
        guard count > 0 else { return text }
        let lines = text.split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r\n" }
        return lines.map { $0.hasPrefix("Count=") ? "Count=\(count)" : $0 }.joined(separator: "\n")
    }
}
