package import ArgumentParser
internal import Base
internal import ClusterQueries
package import CommandBase
internal import UnitFiles

package struct RunVerb: Verb {
    package static let examples = [
        Example(
            "Run three web servers",
            "martlet run nginx:1.27 --name web --port 80 --public 80 --count 3"),
        Example(
            "Let several instances share a machine, under the name 'web'",
            "martlet run nginx:1.27 --name web --port auto:80 --count 6"),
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
                + "Only with 'auto' can instances share a machine. May be repeated.",
            valueName: "port"))
    package var port: [String] = []
    @Option(
        name: .customLong("public"),
        help: ArgumentHelp(
            "Publish this port on the machine and open it in the firewall, such as '80' or "
                + "'53/udp'. May be repeated.", valueName: "port"))
    package var publicPorts: [String] = []
    @Option(help: "The number of instances.") package var count = 1
    @Option(help: ArgumentHelp("Set a variable. May be repeated.", valueName: "name=value"))
    package var env: [String] = []
    @Option(
        help: ArgumentHelp(
            "Mount a volume or a host path. With a volume, each instance stays on its machine. "
                + "May be repeated.", valueName: "source:path"))
    package var volume: [String] = []
    @Flag(help: "Let instances move and leave their volumes behind, as for a cache.")
    package var ephemeral = false
    @Flag(help: "Keep each instance on its machine, as for data in a host path.")
    package var sticky = false
    @Option(
        help: ArgumentHelp(
            "Provide a secret as /run/secrets/NAME. May be repeated.", valueName: "name"))
    package var secret: [String] = []
    @Option(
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
        let file = LocalUnitFile(name: unit, path: "\(stem)@.container", text: try text(stem))
        guard dryRun else {
            try session.apply([file], noBlock: noBlock)
            return
        }
        try session.admit(file)
        session.print(
            Rendering.object([("unit", .string(unit.description)), ("text", .string(file.text))]),
            or: String(file.text.dropLast()))
    }

    private func text(_ stem: String) throws(CommandError) -> String {
        let plain =
            [image] + volume + secret + publicPorts + [memory, check, route].compactMap { $0 }
        if let bad = plain.first(where: {
            $0.unicodeScalars.contains { $0.value < 0x20 || "\\$".unicodeScalars.contains($0) }
        }) {
            throw .usage("'\(bad.printable)' must not contain control characters, '\\' or '$'")
        }
        if let bad = env.first(where: { !$0.dropFirst().contains("=") }) {
            throw .usage("invalid --env '\(bad.printable)': expected NAME=VALUE")
        }
        guard !port.isEmpty || check == nil && route == nil else {
            throw .usage("--check and --route need --port")
        }
        let literal = { (text: String) in text.replacing("%", with: "%%") }
        let ports = try port.map { (text) throws(CommandError) in try RunVerb.publication(text) }
        var lines =
            ["[Container]", "Image=\(literal(image))"] + ports.map { "PublishPort=\($0.text)" }
        lines +=
            env.map { "Environment=\(RunVerb.quoted($0))" } + volume.map { "Volume=\(literal($0))" }
        if !command.isEmpty {
            lines.append("Exec=" + command.map(RunVerb.quoted).joined(separator: " "))
        }
        if let memory { lines += ["", "[Service]", "MemoryMax=\(memory)"] }
        if let first = ports.first {
            lines += ["", "[X-Service]", "Name=\(stem)", "Port=\(first.container)"]
            lines += [check.map { "Check=\(literal($0))" }, route.map { "Meta.Route=\($0)" }]
                .compactMap { $0 }
        }
        lines += ["", "[X-Martlet]", "Count=\(count)"] + secret.map { "Secret=\($0)" }
        if let memory { lines.append("Memory=\(memory)") }
        lines += publicPorts.map { "Public=\(literal($0))" }
        if ephemeral { lines.append("Ephemeral=yes") }
        if sticky { lines.append("Sticky=yes") }
        return lines.map { $0 + "\n" }.joined()
    }

    private static func publication(_ text: String) throws(CommandError) -> (
        text: String, container: UInt16
    ) {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        let numbers = parts.map { UInt16($0) ?? 0 }
        guard parts.count <= 2, let container = numbers.last, container > 0,
            numbers[0] > 0 || parts[0] == HostPorts.automatic
        else {
            throw .usage(
                "invalid --port '\(text.printable)': expected PORT, HOST-PORT:PORT or auto:PORT")
        }
        return (numbers[0] > 0 ? "\(numbers[0]):\(container)" : "\(container)", container)
    }

    /// One word in systemd's syntax, with nothing left to expand.
    private static func quoted(_ text: String) -> String {
        let escaped = text.unicodeScalars.map { $0 == "%" || $0 == "$" ? "\($0)\($0)" : "\($0)" }
        return UnitWords.quote(escaped.joined())
    }
}
