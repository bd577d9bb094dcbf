internal import Fleet
internal import UnitFiles
internal import Wire

/// Writes the unit of one service. Its extensions each convert one group of keys.
final class ServiceConverter {
    let service: Service
    let context: ConversionContext
    var unit = UnitText()
    var files: [(mount: FileMount, place: Place)] = []
    var relativeMounts: [RelativeMount] = []
    var externalVolumes: [String] = []
    var localImages: [ComposeConversion.LocalImage] = []
    /// It binds a port of its machine, so two instances cannot share one.
    var hasHostPort = false
    /// It has a volume or a host path that its replicas have in common.
    var hasSharedData = false
    /// If it ends with 0, it is not started again.
    var mayFinish = false
    var ending = Lifecycle.Ending.never
    var remedy: String?

    var node: Node { service.node }
    var project: ComposeProject { context.project }

    init(_ service: Service, _ context: ConversionContext) {
        (self.service, self.context) = (service, context)
    }

    func convert() throws -> ComposeConversion.Unit {
        add(
            "Unit", "Description", "The service \(service.name) of the project \(project.name)",
            node)
        try convertImage()
        try convertProcess()
        try convertSecurity()
        try convertMounts()
        try convertSecretsAndConfigs()
        let ports = try convertPorts()
        try convertNetwork()
        try convertServices(ports, hasCheck: convertHealthCheck())
        try convertResources()
        try convertPlacement()
        try convertRestart(hasPorts: !ports.isEmpty)
        let name = try convertInstances()
        try convertHooks(of: name)
        addOptions(to: &unit)
        for (keys, reason) in ServiceKeys.ignored { ignore(keys, of: node, reason) }
        return ComposeConversion.Unit(
            service: service.name, name: name, text: try validated(as: name),
            dependencies: service.dependencies, externalVolumes: externalVolumes,
            localImages: localImages, peers: peers, remedy: remedy, unnamedVolumes: unnamedVolumes,
            isAutoUpdated: service.options.autoUpdate != nil,
            variables: service.variables, outsideVariables: service.outsideVariables,
            hasFiles: !files.isEmpty)
    }

    /// They come last, and so override what the other keys have set. `Update=` is merged instead.
    func addOptions(to unit: inout UnitText) {
        for option in service.options.options
        where option.key != "Update" || option.section != "X-Martlet" {
            unit.add(option.section, option.key, option.value, at: option.place, isStrict: true)
        }
    }

    private func validated(as name: UnitName) throws -> String {
        let size = files.reduce(0) { $0 + $1.mount.size }
        if size > FileMount.limit, let largest = files.max(by: { $0.mount.size < $1.mount.size }) {
            throw fail(
                "its files take \(size) bytes, and the limit is \(FileMount.limit >> 10) KiB; put "
                    + "'\(largest.mount.target)' into the image", at: largest.place)
        }
        let appended = relativeMounts.map(\.unitText) + files.map(\.mount.unitText)
        let (lines, text) = (unit.lines, unit.text + appended.joined())
        let origin = { (fault: UnitFault) in
            lines.indices.contains(fault.line - 1) ? lines[fault.line - 1] : nil
        }
        let submission = UnitSubmission(DesiredUnitRecord(text: text), as: name)
        if let fault = submission.faults.first {
            throw fail(fault.message, at: origin(fault)?.place ?? node.place)
        }
        try checkConfinement(of: text, as: name)
        // The attached files have had their warnings.
        for warning in submission.warnings where warning.line <= lines.count {
            let line = origin(warning)
            if let line, line.isStrict { throw fail(warning.message, at: line.place) }
            context.messages.warn(about(warning.message), at: line?.place ?? node.place)
        }
        return text
    }

    /// The machines check again. This only gives the refusals early, and in the terms of the file.
    private func checkConfinement(of text: String, as name: UnitName) throws {
        guard let allowed = context.inputs.allowedKeys else { return }
        let (lines, refusals) = (unit.lines, allowed.refusals(in: UnitFile(text), of: name))
        var needs: [AllowedKeys.Need?] = []
        let errors = refusals.flatMap { refusal -> [ComposeMessage] in
            guard !needs.contains(refusal.need) else { return [] }
            needs.append(refusal.need)
            let line = lines.indices.contains(refusal.line - 1) ? lines[refusal.line - 1] : nil
            let origin = line?.isStrict == true ? "x-martlet" : line?.origin
            let key = origin.flatMap { $0 == node.key ? nil : "this value of '\($0)'" }
            return fail(allowed.message(refusal, subject: key), at: line?.place ?? node.place)
                .messages
        }
        guard errors.isEmpty else { throw ComposeError(messages: errors) }
    }

    // MARK: Messages

    private func about(_ text: String) -> String { "service '\(service.name)': \(text)" }

    func fail(_ text: String, at place: Place) -> ComposeError { place.error(about(text)) }
    func warn(_ text: String, _ node: Node) { context.messages.warn(about(text), at: node.place) }
    func note(_ text: String, _ node: Node) {
        context.messages.note(about(text), at: node.place, about: service.name)
    }

    /// Warns about each of these keys that `parent` has.
    func ignore(_ keys: [String], of parent: Node?, _ reason: String) {
        for value in keys.compactMap({ parent?[$0] }) {
            warn("'\(value.key)' has no effect: \(reason)", value)
        }
    }

    // MARK: Settings

    /// `value` is in the syntax of unit files.
    func add(_ section: String, _ key: String, _ value: String, _ origin: Node) {
        unit.add(section, key, value, at: origin.place, from: origin.key)
    }

    /// Passes a word to `podman run`.
    func pass(_ argument: String, _ origin: Node) {
        add("Container", "PodmanArgs", UnitText.word(argument), origin)
    }

    /// Sets a key of `[Container]`. Most have no way to quote, so any other text goes to podman's
    /// flag.
    func set(_ key: String, or flag: String, _ text: String, _ origin: Node) {
        guard UnitText.isPlain(text) else { return pass("\(flag)=\(text)", origin) }
        add("Container", key, UnitText.literal(text), origin)
    }

    /// The same for the value of a key of the service, or for each item if that is a list.
    func set(_ key: String, or flag: String, from name: String) throws {
        guard let value = node[name] else { return }
        for item in value.list ?? [value] where try !item.text().isEmpty {
            set(key, or: flag, try item.text(), item)
        }
    }

    /// Runs a command on the machine before the container starts.
    func run(_ command: HostCommand, _ origin: Node) {
        let words = command.words.map(UnitText.word)
        add("Service", "ExecStartPre", words.joined(separator: " "), origin)
    }

    func unitName(of label: String, isTemplate: Bool = false) throws -> UnitName {
        try UnitName("\(project.name):\(label)\(isTemplate ? "@" : "").service")
    }
}
