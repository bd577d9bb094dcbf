package import ArgumentParser
internal import Base
internal import CloudConfig
internal import ClusterQueries
package import CommandBase
internal import DataSources
internal import Plans
internal import PlatformData
internal import Provisioner
internal import Wire

/// Where the user data comes from.
package struct ProvisionSourceFlags: ParsableArguments {
    @Argument(help: "The cloud-config: a file, a URL, or '-' for standard input.")
    package var file: String?
    @Option(
        help: ArgumentHelp(
            "Instead of a file: the user data of ec2, gce, openstack, azure, digitalocean, hetzner or "
                + "vmware; or 'auto' for the sources of a boot.", valueName: "platform"))
    package var source: String?
    @Option(
        help: ArgumentHelp("With --source, the address of the metadata service.", valueName: "url"))
    package var metadataUrl: String?
    package init() {}

    func read(_ target: ProvisionTargetFlags, _ session: CommandContext) throws(CommandError)
        -> SourceData
    {
        if let file, source == nil, metadataUrl == nil {
            var data = try session.userData(file)
            // An empty file is a mistake, and must not remove everything.
            data.text = data.text ?? []
            return data
        }
        guard let source, file == nil else { throw .usage("specify either a file or --source") }
        guard target.machines == nil else {
            throw .usage("--source cannot be combined with --machines")
        }
        let found = try withCommandError { () throws(Diagnostic) -> SourceData? in
            var sources = try DataSources(
                root: target.root, timeout: session.fetchTimeout, on: session.loop)
            sources.settings.baseURL = metadataUrl ?? sources.settings.baseURL
            sources.report = { session.terminal.printError($0.description) }
            return source == "auto"
                ? try sources.find() : try sources.fetch(SourceSettings.platform(named: source))
        }
        guard let found, found.text != nil else {
            throw .failed("there is no user data in \(found?.name ?? "any source")")
        }
        return found
    }
}

/// Which machines a command is for.
package struct ProvisionTargetFlags: ParsableArguments {
    @Option(help: ArgumentHelp("Work on this directory tree, and start nothing.", valueName: "dir"))
    package var root: String?
    @Option(
        help: ArgumentHelp(
            "Machines of the cluster: 'all', or a comma-separated list of names, patterns ('w*'), "
                + "exclusions ('!w3') and label requirements ('zone=north').", valueName: "selector"
        ))
    package var machines: String?
    package init() {}

    /// Nil without `--machines`.
    func selected(_ session: CommandContext) throws(CommandError) -> [MachineSelector.Match]? {
        guard let machines else { return nil }
        guard root == nil else { throw .usage("--root cannot be combined with --machines") }
        let selector = try planned { () throws(PlanRefusal) in try MachineSelector(machines) }
        let snapshot = try session.clusterSnapshot(of: nil)
        var provisioned: [String] = []
        try session.scan(SystemKeys.provisioning, "list the machines") {
            provisioned.append(
                String(decoding: $0.key.dropFirst(SystemKeys.provisioning.count), as: UTF8.self))
        }
        return try planned { () throws(PlanRefusal) in
            try selector.matches(in: snapshot, provisioned: provisioned)
        }
    }

    func provisioner(_ session: CommandContext) throws(CommandError) -> Provisioner {
        guard session.globalOptions.host == nil else {
            throw .usage("without --machines this command acts only on this machine; omit --host")
        }
        return try withCommandError { () throws(Diagnostic) in
            try Provisioner(root: root, on: session.loop)
        }
    }
}

package struct TrialFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "With --machines, how long a changed machine waits to be confirmed through the cluster "
                + "before it reverts. Default: 60s.", valueName: "duration"))
    package var revertAfter: DurationArgument?
    @Flag(help: "With --machines, do not wait for the rollout to end.") package var noBlock = false
    package init() {}
}

func withCommandError<Value>(_ body: () throws(Diagnostic) -> Value) throws(CommandError) -> Value {
    do {
        return try body()
    } catch {
        throw .failed(error.message)
    }
}

extension CommandContext {
    var jobTimeout: Instant.Span { globalOptions.timeout?.span ?? Provisioner::Limits.jobs }
    fileprivate var fetchTimeout: Instant.Span {
        globalOptions.timeout?.span ?? CommandBase.Limits.timeout
    }

    /// From a file, a URL or standard input.
    func userData(_ file: String) throws(CommandError) -> SourceData {
        if SourceSettings.isURL(file) {
            return try withCommandError { () throws(Diagnostic) in
                try DataSources(root: nil, timeout: fetchTimeout, on: loop).download(file)
            }
        }
        let descriptor = file == "-" ? terminal.input : try Descriptor.openToRead(file)
        defer { if file != "-" { Descriptor.close(descriptor) } }
        let text = try Descriptor.readAll(
            from: descriptor, name: "'\(file)'", limit: CloudConfig::Limits.text)
        return SourceData(name: "martlet provision apply \(file)", text: text)
    }
}
