package import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterOperations
internal import ClusterQueries
package import CommandBase
internal import Plans
internal import Projects
internal import Records
internal import UnitFiles
internal import Wire

package struct RunVerb: Verb {
    package static let examples = [
        Example(
            "Run three web servers",
            "martlet run nginx:1.27 --name web --port 80 --public 80 --count 3"),
        Example(
            "Let several instances share a machine, under the name 'web'",
            "martlet run nginx:1.27 --name web --port auto:80 --count 6"),
        Example(
            "Use Docker's flags", "martlet run nginx:1.27 -p 8080:80 -e TZ=UTC -v site:/srv"),
        Example(
            "Send a configuration file along",
            "martlet run nginx:1.27 --port 80 --file nginx.conf:/etc/nginx/nginx.conf"),
        Example("Save the file to edit it", "martlet run redis --dry-run > redis@.container"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "run", "Run a container image in the cluster.",
            more: """
                Writes a Quadlet file, and starts it as the template NAME@.service. Run again with \
                the same name, it replaces the instances in a rolling update. The first port is \
                registered as the service NAME. Manage the result with 'martlet unit'.
                """)
    }
    @Argument(help: "The image. A name without a registry is Docker Hub's.") package var image:
        String
    @Argument(parsing: .postTerminator, help: "The container's command, after '--'.")
    package var command: [String] = []
    @Option(help: "The name of the unit and the service. Default: the image's.")
    package var name: String?
    @Option(
        help: ArgumentHelp(
            "Publish a port of the container on its machine: PORT, HOST-PORT:PORT or auto:PORT. "
                + "Only with 'auto' can instances share a machine. It is closed to the internet; "
                + "see --public. May be repeated.",
            valueName: "port"))
    package var port: [String] = []
    @Option(
        name: .customLong("public"),
        help: ArgumentHelp(
            "Publish this port on the machine and open it to the internet, such as '80' or "
                + "'53/udp'. May be repeated.", valueName: "port"))
    package var publicPorts: [String] = []
    @Option(
        name: .shortAndLong,
        help: ArgumentHelp(
            "Publish a port as Docker does: PORT or [ADDRESS:]HOST-PORT:PORT, optionally with "
                + "'/udp'. Without an address it admits private addresses, and with 0.0.0.0 all. "
                + "May be repeated.", valueName: "port"))
    package var publish: [String] = []
    @Option(help: "The number of instances.") package var count = 1
    @Option(
        name: .shortAndLong,
        help: ArgumentHelp(
            "Set a variable, which is stored as a secret. A name alone takes its value from this "
                + "shell. May be repeated.",
            valueName: "name=value"))
    package var env: [String] = []
    @Option(
        name: .shortAndLong,
        help: ArgumentHelp(
            "Mount a volume or a host path. With a volume, each instance stays on its machine. "
                + "A source that starts with '.' is copied, as with --file. May be repeated.",
            valueName: "source:path"))
    package var volume: [String] = []
    @Option(
        name: .customLong("file"),
        help: ArgumentHelp(
            "Mount a copy of a local file or directory, which is stored as a secret. It is "
                + "read-only unless ':rw' follows. May be repeated.", valueName: "source:path"))
    package var files: [String] = []
    @Flag(help: "Let instances move and leave their volumes behind, as for a cache.")
    package var ephemeral = false
    @Flag(help: "Keep each instance on its machine, as for data in a host path.")
    package var sticky = false
    @Option(
        help: ArgumentHelp(
            "Provide a secret as /run/secrets/NAME. NAME:TARGET gives it another file name, or an "
                + "absolute path. May be repeated.", valueName: "name"))
    package var secret: [String] = []
    @Option(
        name: .shortAndLong,
        help: ArgumentHelp(
            "Reserve this much memory, and limit the container to it.", valueName: "size"))
    package var memory: String?
    @Option(
        help: ArgumentHelp(
            "The service's health check, such as 'http:/healthz'. Default: tcp.", valueName: "check"
        ))
    package var check: String?
    @Option(
        help: ArgumentHelp(
            "A load-balanced loopback address for the service on every machine.",
            valueName: "address:port"))
    package var route: String?
    @Flag(help: "Print the file without starting it.") package var dryRun = false
    @Flag(help: "Do not wait for the instances to start.") package var noBlock = false
    /// Docker's flag. The instances always run in the background.
    @Flag(name: .shortAndLong, help: .private) package var detach = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let base = image.prefix { $0 != "@" }.split(separator: "/").last?.prefix { $0 != ":" } ?? ""
        let stem = name ?? String(base)
        let isName = stem.allSatisfy {
            $0.isASCII && ($0.isLetter || $0.isNumber || "-_".contains($0))
        }
        guard isName, !stem.isEmpty else {
            throw .usage(
                "invalid name '\(stem.printable)': use --name with letters, digits, '-' and '_'")
        }
        let unit = try session.unitName(stem + "@.service")
        let quadlet = try text(stem, variables: try variables(session))
        var file = LocalUnitFile(name: unit, path: "\(stem)@.container", text: quadlet)
        try file.attachFiles(in: ".")
        guard dryRun else {
            try session.admit(file)
            try conceal(&file, session)
            try session.apply([file], noBlock: noBlock)
            return notePorts(of: file, session)
        }
        try session.admit(file)
        session.print(
            Rendering.object([("unit", .string(unit.description)), ("text", .string(file.text))]),
            or: String(file.text.dropLast()))
    }

    private func conceal(_ file: inout LocalUnitFile, _ session: CommandContext)
        throws(CommandError)
    {
        guard !env.isEmpty || UnitFile(file.text).settings.contains(where: \.isAttachment) else {
            return
        }
        let (plain, what) = (file, "store the variables and files of '\(file.name)'")
        try session.commit(what) { () throws(CommandError) in
            let kinds: [RecordKind] = [.machines, .units, .rollingUpdates]
            let reader = ClusterReader(
                [], optional: kinds, in: plain.name.namespace.map(String.init))
            let view = try session.read(reader, what).view
            var stored: [(key: [UInt8], value: [UInt8])] = []
            try session.scan(RunSecrets.prefix(of: plain.name), what) {
                stored.append(($0.key, $0.value))
            }
            let secrets = try planned { () throws(PlanRefusal) in
                try RunSecrets(plain.text, of: plain.name, stored: stored, view)
            }
            file.text = secrets.text
            return secrets.writes
        }
    }

    private func notePorts(of file: LocalUnitFile, _ session: CommandContext) {
        let openings = PortOpening.all(in: UnitFile(file.text), of: file.name)
        guard !openings.isEmpty else { return }
        let firewalls = ClusterReader.firewalls(session)
        for reach in openings.map({ PortReach($0, in: firewalls) }) {
            session.note("port \(reach.ports) is reachable from \(reach.clients)".printable)
        }
    }

    /// The values of `--env`, each as NAME=VALUE.
    private func variables(_ session: CommandContext) throws(CommandError) -> [String] {
        try env.map { (text) throws(CommandError) in
            if text.dropFirst().contains("=") { return text }
            guard let value = session.variable(text) else {
                throw .usage(
                    "invalid --env '\(text.printable)': expected NAME=VALUE, or the name of a "
                        + "variable that is set in this shell")
            }
            return "\(text)=\(value)"
        }
    }

    private func text(_ stem: String, variables: [String]) throws(CommandError) -> String {
        let plain =
            [image] + volume + files + secret + publicPorts
            + [memory, check, route].compactMap { $0 }
        if let bad = plain.first(where: {
            $0.unicodeScalars.contains { $0.value < 0x20 || "\\$".unicodeScalars.contains($0) }
        }) {
            throw .usage("'\(bad.printable)' must not contain control characters, '\\' or '$'")
        }
        var ports = try port.map { (text) throws(CommandError) in try RunPort(port: text) }
        ports += try publish.map { (text) throws(CommandError) in try RunPort(publish: text) }
        let servicePort = ports.compactMap(\.service).first
        guard servicePort != nil || check == nil && route == nil else {
            throw .usage("--check and --route need --port")
        }
        let literal = { (text: String) in text.replacing("%", with: "%%") }
        var lines = ["[Container]", "Image=\(literal(image))"]
        lines += ports.map { "PublishPort=\($0.publication)" }
        lines += variables.map { "Environment=\(RunVerb.quoted($0))" }
        lines += volume.map { "Volume=\(FileOption.isRelative(volume: $0) ? $0 : literal($0))" }
        if !command.isEmpty {
            lines.append("Exec=" + command.map(RunVerb.quoted).joined(separator: " "))
        }
        if let memory { lines += ["", "[Service]", "MemoryMax=\(RunVerb.systemdSize(memory))"] }
        if let servicePort {
            lines += ["", "[X-Service]", "Name=\(stem)", "Port=\(servicePort.span)"]
            if servicePort.isUDP { lines.append("Protocol=udp") }
            lines += [check.map { "Check=\(literal($0))" }, route.map { "Meta.Route=\($0)" }]
                .compactMap { $0 }
        }
        lines += ["", "[X-Martlet]", "Count=\(count)"] + secret.map { "Secret=\($0)" }
        lines += files.map { "File=\($0)" }
        if let memory { lines.append("Memory=\(memory)") }
        lines += publicPorts.map { "Public=\(literal($0))" }
        lines += ports.compactMap(\.opened).map { "Public=\($0)" }
        if ephemeral { lines.append("Ephemeral=yes") }
        if sticky { lines.append("Sticky=yes") }
        return lines.map { $0 + "\n" }.joined()
    }

    /// "512M" for "512m", "512mb" or "512MiB", with which systemd would set no limit.
    private static func systemdSize(_ text: String) -> String {
        let (digits, unit) = (text.prefix(while: \.isNumber), text.drop(while: \.isNumber))
        let letter = unit.prefix(1).uppercased()
        guard ["", "B", "IB"].contains(unit.dropFirst().uppercased()) else { return text }
        return String(digits) + (unit.uppercased() == "B" ? "" : letter)
    }

    /// One word in systemd's syntax, with nothing left to expand.
    private static func quoted(_ text: String) -> String {
        let escaped = text.unicodeScalars.map { $0 == "%" || $0 == "$" ? "\($0)\($0)" : "\($0)" }
        return UnitWords.quote(escaped.joined())
    }
}
