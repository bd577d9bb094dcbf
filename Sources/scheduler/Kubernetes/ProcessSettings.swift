internal import Base
internal import Containers
internal import UnitFiles
internal import YAML

/// A container's image, command and environment as arguments of podman.
///
/// Where those say all that the manifest did, they are read back from the arguments. Otherwise the
/// manifest's fields are kept in `Process=`, and the arguments are derived from them.
extension Container {
    private struct Process: ManifestPart {
        var command: [String] = []
        var arguments: [String] = []
        var environment: [Variable] = []
        var sources: [VariableSource] = []

        mutating func fill(_ coder: inout MappingCoder) {
            coder.many("command", &command)
            coder.many("args", &arguments)
            coder.parts("env", &environment)
            coder.parts("envFrom", &sources)
        }
    }

    private static let imageOperand = "${\(UnitSpec.imageVariable)}"

    private var isLiteral: Bool {
        !(command + arguments + environment.compactMap(\.value)).contains(
            where: Variable.hasReference)
            && environment.allSatisfy {
                $0.source == nil
                    || Variable.runtimeFields.prefix(3).contains($0.source?.field?.path ?? "")
            } && sources.allSatisfy { $0.secretName == $0.secret?.name }
    }

    mutating func exchangeProcess(_ unit: inout PodmanUnit, _ names: WorkloadNames) {
        var process =
            unit.isReading || isLiteral
            ? nil
            : Process(
                command: command, arguments: arguments, environment: environment, sources: sources)
        unit.preserved("Process", &process)
        let image = exchangeImage(&unit)
        if let process {
            (command, arguments) = (process.command, process.arguments)
            (environment, sources) = (process.environment, process.sources)
            deriveProcess(&unit, image, names)
        } else {
            exchangeLiteral(&unit, image, names)
        }
        let isNamed = environment.contains { $0.source?.field?.path == "metadata.namespace" }
        unit.derived(
            "Service/Environment", isNamed ? ["NAMESPACE=\(names.namespace ?? "default")"] : [])
    }

    /// Returns podman's first operand. The agent pulls the image, unless that is forbidden.
    private mutating func exchangeImage(_ unit: inout PodmanUnit) -> String {
        let full = ImageReference(image).full
        var pulled = pull == "Never" ? nil : full
        var short = image == full ? nil : image
        if unit.isReading { (pulled, short) = (nil, nil) }
        unit.one("X-Martlet/Image", &pulled, write: Literal.percent, read: Literal.unpercent)
        unit.preserved("Image", &short)
        guard unit.isReading else {
            return pulled == nil ? Literal.escape(full) : Container.imageOperand
        }
        let operand = unit.operands.first ?? ""
        image = (operand == Container.imageOperand ? pulled : Literal.unescape(operand)) ?? ""
        if let short, ImageReference(short).full == image { image = short }
        if operand.isEmpty { unit.reject("the podman command has no image") }
        if image.isEmpty, !operand.isEmpty {
            unit.reject("the argument '\(operand)' has no equivalent in Kubernetes")
        }
        return operand
    }

    private mutating func exchangeLiteral(
        _ unit: inout PodmanUnit, _ image: String, _ names: WorkloadNames
    ) {
        unit.many(
            "--env", &environment, write: { $0.flag(names) }, read: { Variable(flag: $0, names) })
        unit.many("--env-file", &sources, write: \.flag, read: VariableSource.init(flag:))
        var entry = command.isEmpty ? nil : JSON.array(command.map { .string($0) }).line
        unit.text("--entrypoint", &entry)
        guard unit.isReading else {
            unit.operands = [image] + arguments.map(Literal.escape)
            return
        }
        if let entry {
            let items = entry.hasPrefix("[") ? (try? JSON(parsing: Array(entry.utf8)))?.items : nil
            command = items?.compactMap(\.text) ?? [entry]
        }
        for word in unit.operands.dropFirst() {
            if let text = Literal.unescape(word) {
                arguments.append(text)
            } else {
                unit.reject("the argument '\(word)' has no equivalent in Kubernetes")
            }
        }
    }

    private func deriveProcess(_ unit: inout PodmanUnit, _ image: String, _ names: WorkloadNames) {
        var expansion = Expansion()
        let flags = environment.map { variable in
            let isFromFile = variable.source?.keyReference != nil
            let text =
                isFromFile
                ? "${\(variable.name)}"
                : variable.fieldText(names) ?? expansion.expand(variable.value ?? "")
            expansion.variables[variable.name] = text
            // Without a value podman takes it from its own environment, and no process list shows it.
            return isFromFile ? variable.name : "\(variable.name)=\(text)"
        }
        unit.derived("--env", flags)
        unit.derived("--env-file", sources.map(\.flag))
        let words = (command + arguments).map { expansion.expand($0) }
        unit.derived("--entrypoint", command.isEmpty ? [] : [JSON.array([.string(words[0])]).line])
        let operands = [image] + words.dropFirst(command.isEmpty ? 0 : 1)
        if unit.isReading, unit.operands != operands {
            unit.reject("the container's arguments are inconsistent with 'Process='")
        }
        unit.operands = operands
    }
}

/// Replaces `$(NAME)` and `$$` as Kubernetes does. The results are in the syntax of systemd's commands.
private struct Expansion {
    var variables: [String: String] = [:]
    /// References can double a text each time. Beyond this the unit file is refused for its size anyway.
    private var budget = UnitFiles.Limits.file

    mutating func expand(_ text: String) -> String {
        let (dollar, open, close) = (UInt8(ascii: "$"), UInt8(ascii: "("), UInt8(ascii: ")"))
        var (rest, out) = (Array(text.utf8)[...], [UInt8]())
        while let byte = rest.popFirst() {
            if byte == dollar, rest.first == open,
                let end = rest.prefix(Limits.name).firstIndex(of: close), budget > 0,
                let value = variables[String(decoding: rest[..<end].dropFirst(), as: UTF8.self)]
            {
                out += value.utf8
                budget -= value.utf8.count
                rest = rest[(end + 1)...]
                continue
            }
            if byte == dollar, rest.first == dollar { rest.removeFirst() }
            out += byte == dollar || byte == UInt8(ascii: "%") ? [byte, byte] : [byte]
        }
        return String(decoding: out, as: UTF8.self)
    }
}

extension Variable {
    /// What only the machine knows, in systemd's syntax. A Pod is named like its host, "web-1"; outside of
    /// an instance `%i` is empty, and tells the name from a text.
    private static func fields(_ names: WorkloadNames) -> [(path: String, text: String)] {
        [
            ("spec.nodeName", "%H"), ("metadata.namespace", "${NAMESPACE}"),
            ("metadata.name", names.name + (names.isTemplate ? "-%i" : "%i")),
            ("metadata.uid", "${INVOCATION_ID}"), ("status.hostIP", "${COREOS_PRIVATE_IPV4}"),
        ] + ["status.podIP", "status.podIPs"].map { ($0, "${\(UnitAddress.addressVariable)}") }
    }

    fileprivate func fieldText(_ names: WorkloadNames) -> String? {
        source?.field.flatMap { field in
            Variable.fields(names).first { $0.path == field.path }?.text
        }
    }

    /// "NAME=value"
    fileprivate func flag(_ names: WorkloadNames) -> String {
        Literal.escape(name) + "=" + (fieldText(names) ?? Literal.escape(value ?? ""))
    }

    fileprivate init?(flag: String, _ names: WorkloadNames) {
        guard let pair = Pair(flag), let name = Literal.unescape(pair.name) else { return nil }
        self.name = name
        if let field = Variable.fields(names).first(where: { $0.text == pair.value }) {
            source = Source()
            source?.field = Field(path: field.path)
        } else {
            guard let text = Literal.unescape(pair.value) else { return nil }
            value = text
        }
    }
}

extension VariableSource {
    /// The unit's credentials.
    private static let folder = "%d/"

    fileprivate var flag: String { VariableSource.folder + secretName }

    fileprivate init?(flag: String) {
        guard flag.hasPrefix(VariableSource.folder) else { return nil }
        secret = Reference(name: String(flag.dropFirst(VariableSource.folder.count)))
    }
}
