package import Base

/// The parsed `[X-Fleet]`, `[X-Martlet]` and `[X-Lifecycle]` sections of a unit file.
/// `SchedulingOption.all` documents each option.
///
/// `[X-Fleet]` options mean what they did in fleet, with three differences: an unknown option is an
/// error, so is a label requirement without exactly one operator, and `Conflicts=` applies in both
/// directions.
package struct UnitSpec: Equatable, Sendable {
    /// A machine's name, its ID, or the first 8 characters of its ID.
    package var machine: String?
    /// Units that must be on the same machine.
    package var machineOf: [UnitName] = []
    package var metadata: [Requirement] = []
    /// Patterns of unit names that must not be on the same machine. Applies in both directions.
    package var conflicts: [Glob] = []
    /// Like `conflicts`, but the matching units are moved away.
    package var replaces: [Glob] = []
    /// Runs on every eligible machine.
    package var isGlobal = false
    /// Requests, in millicores and in bytes.
    package var cpu = 0
    package var memory = 0
    /// Host ports. Two units with the same port never share a machine.
    package var ports: [UInt16] = []
    /// Those of `ports` that the unit does not need on a machine with the container network.
    package var optionalPorts: [UInt16] = []
    /// Those of `Public=`. `PortOpening` has all that the firewall opens for the unit.
    package var publicPorts: [PortRange] = []
    /// The number of instances of a template.
    package var count: Int?
    /// The machine label to spread instances over, as far as possible.
    package var spread: String?
    /// Prefers the fullest machine with enough capacity, so that other machines stay empty.
    package var packs = false
    package var prefer: [Requirement] = []
    package var avoid: [Requirement] = []
    package var update = UpdatePolicy()
    package var retry = RetryPolicy()
    package var health: HealthPolicy?
    /// A pending unit with a higher priority is placed first, and may preempt one with a lower
    /// priority.
    package var priority = 0
    /// Never runs on two machines at once.
    package var isExclusive = false
    /// How long to wait for a lost machine before rescheduling. A sticky unit is also never
    /// preempted or rebalanced. Nil: not sticky.
    package var sticky: Instant.Span?
    /// The podman volumes and state directories that the file names. In a template, their names
    /// may have `%i`.
    package var volumes: [UnitVolume] = []
    /// The volumes that its relative mounts become when they are written to; see `keeping`.
    package var latentVolumes: [UnitVolume] = []
    /// The writable paths of its machine that it mounts.
    private var hostPaths: [String] = []
    /// The data in `volumes` may be left behind.
    package var isEphemeral = false
    package var standby: StandbyPolicy?
    /// Nil unless the file sets it.
    package var backup: BackupPolicy?
    /// A shell command that runs in the unit before each backup.
    package var backupCommand: String?
    /// How many instances of a template may be down at once for drains and preemption.
    package var drain = 1
    /// The names of the secrets that the unit gets in `$CREDENTIALS_DIRECTORY`.
    package var secrets: [String] = []
    /// Where the unit sees them. A secret can have several targets.
    package var secretMounts: [SecretMount] = []
    /// The container image that the agent pulls before it starts the unit.
    package var image: String?
    /// The unit's namespace, which is the prefix of its name: "shop:web.service".
    package var namespace: String?
    /// Runs to completion and is not started again after it succeeds.
    package var isJob = false
    /// When a job starts, in the syntax of `OnCalendar=` and in UTC; systemd.time(7).
    package var schedule: Calendar?

    /// The unit has an `[X-Service]` section and no `Health=`. Its service checks then decide
    /// whether an update succeeds, and nothing else.
    package var usesServiceChecks = false
    /// Nil without the section `[X-Network]`, which means `UnitNetworks(namespace:)`.
    package var networks: UnitNetworks?
    /// It has attached files whose contents are in its secret.
    package private(set) var hasSecretFiles = false
    /// Read them through `lifecycle`.
    package var lifecycleOptions = LifecycleOptions()
    /// It is a template whose instances all run on one machine.
    private(set) var keepsInstancesTogether = false
    /// Bytes of the patterns in `conflicts` and `replaces`, each from its first wildcard on.
    private(set) var wildcardBytes = 0
    /// A template's options, if one of them depends on the instance; otherwise empty.
    private(set) var instanceOptions: [UnitFile.Setting] = []

    package init() {}

    /// Parses the options of the unit `name`, and appends every error to `faults`. In a template,
    /// a value with `%i` cannot be judged yet, and is no error.
    package init(_ file: UnitFile, of name: UnitName, _ faults: inout [UnitFault]) {
        faults += file.faults
        let quadlet = Quadlet(file, of: name)
        let implied = quadlet?.impliedOptions ?? []
        let options = file.settings.filter(\.isSchedulingOption) + implied
        read(options, of: name, &faults)
        let mounts = UnitMounts(file)
        (volumes, hostPaths) = (mounts.volumes, mounts.hostPaths.map(\.path))
        latentVolumes = RelativeMount.attached(in: file).map(\.volume)
        lifecycleOptions = LifecycleOptions(file, of: name, surges: update.surge > 0, &faults)
        networks = UnitNetworks(file, of: name, &faults)
        keepsInstancesTogether =
            name.isTemplate
            && (followsOwnInstance(name) || machine != nil && !nameInstance(options))
        optionalPorts = quadlet?.optionalPorts ?? []
        hasSecretFiles = file.settings.contains(where: \.isSecretFile)
        usesServiceChecks = health == nil && file.settings.contains(where: \.isServiceOption)
        if name.isTemplate, followsOwnInstance(name) || nameInstance(options) {
            instanceOptions = options
        }
        let suffix = quadlet == nil ? ".\(name.kind)" : Quadlet.suffix
        faults += conflictingOptions(name, suffix: suffix).map { UnitFault($0) }
        if quadlet == nil { faults += containerOnlyOptions(in: file) }
        faults = Array(faults.prefix(Limits.faults))
    }

    private func nameInstance(_ options: [UnitFile.Setting]) -> Bool {
        options.contains { UnitName.dependsOnInstance($0.value) }
    }

    /// Parses the options of a file that was validated before.
    package init(_ text: String, of name: UnitName) {
        self.init(UnitFile(text), of: name)
    }

    package init(_ file: UnitFile, of name: UnitName) {
        var faults: [UnitFault] = []
        self.init(file, of: name, &faults)
    }

    /// Whether the unit has data on its machine, and so never starts on another. A global unit has
    /// its own data on each machine.
    package var keepsData: Bool {
        !isGlobal && (sticky == .forever || (!volumes.isEmpty && !isEphemeral))
    }

    /// The paths of its machine whose data the unit leaves behind when it moves, unless its file allows
    /// that.
    package func pathsLeftBehind(by unit: UnitName) -> [String] {
        isEphemeral ? [] : hostPaths.map { unit.expand($0) }.withoutRepeats
    }

    /// Whether `MachineOf=` keeps the instances of this template beside one of them.
    func followsOwnInstance(_ template: UnitName) -> Bool {
        machineOf.contains { $0.template == template }
    }

    /// Whether this is a template whose instances have different options.
    package var variesByInstance: Bool { !instanceOptions.isEmpty }

    /// The options of one instance of this template, with `%i` expanded.
    package func resolved(for instance: UnitName) -> UnitSpec {
        variesByInstance ? resolving(for: instance).spec : self
    }

    /// Like `resolved`, with the errors that the expanded values have. Requires `variesByInstance`.
    package func resolving(for instance: UnitName) -> (spec: UnitSpec, faults: [UnitFault]) {
        var (resolved, faults) = (UnitSpec(), [UnitFault]())
        resolved.read(instanceOptions, of: instance, &faults)
        resolved.machineOf.removeAll { $0 == instance }
        (resolved.isGlobal, resolved.hasSecretFiles) = (isGlobal, hasSecretFiles)
        (resolved.volumes, resolved.latentVolumes) = (volumes, latentVolumes)
        (resolved.hostPaths, resolved.keepsInstancesTogether) = (hostPaths, keepsInstancesTogether)
        (resolved.lifecycleOptions, resolved.count) = (lifecycleOptions, count)
        (resolved.optionalPorts, resolved.networks) = (optionalPorts, networks)
        resolved.usesServiceChecks = usesServiceChecks && resolved.health == nil
        return (resolved, faults)
    }

    private mutating func read(
        _ options: [UnitFile.Setting], of name: UnitName, _ faults: inout [UnitFault]
    ) {
        let (owner, isTemplate) = (name.namespace.map(String.init), name.isTemplate)
        for setting in options where faults.count < Limits.faults {
            let key = SchedulingOption.currentNames[setting.key] ?? setting.key
            let known =
                setting.section == "X-Martlet"
                ? SchedulingOption.martletNames : SchedulingOption.fleetNames
            guard known.contains(key) else {
                faults.append(UnitSpec.unknownOption(setting, among: known))
                continue
            }
            do throws(UnitFault) {
                try set(key, name.expand(setting.value), owner)
            } catch {
                if isTemplate, !hasOverlongList, UnitName.dependsOnInstance(setting.value) {
                    continue
                }
                faults.append(UnitFault(error.message, line: setting.line))
            }
        }
        if standby?.promote != nil { isExclusive = true }
    }

    static func unknownOption(_ setting: UnitFile.Setting, among known: [String])
        -> UnitFault
    {
        let lowered = setting.key.lowercased()
        let advice =
            if SchedulingOption.martletNames.contains(setting.key) {
                "; it belongs in [X-Martlet]"
            } else if SchedulingOption.lifecycleNames.contains(setting.key) {
                "; it belongs in [X-Lifecycle]"
            } else if SchedulingOption.networkNames.contains(setting.key) {
                "; it belongs in [X-Network]"
            } else if lowered == "replicas" {
                "; the number of instances is Count= in [X-Martlet]"
            } else {
                known.first { $0.lowercased() == lowered }.map { "; did you mean '\($0)'?" }
                    ?? Suggestion.question(setting.key, among: known)
            }
        return UnitFault(
            "unknown option '\(setting.key)' in [\(setting.section)]" + advice, line: setting.line)
    }

    private mutating func set(
        _ key: String, _ value: String, _ owner: String?
    ) throws(UnitFault) {
        switch key {
        case "MachineID": machine = machine ?? (value.isEmpty ? nil : value)
        case "MachineOf":
            for word in UnitSpec.splitList(value) where !hasOverlongList {
                machineOf.append(try UnitName(word, of: owner))
            }
        case "MachineMetadata":
            for word in UnitSpec.splitList(value) where !hasOverlongList {
                add(try Requirement(word))
            }
        case "Conflicts": conflicts += try patterns(value, of: owner)
        case "Replaces": replaces += try patterns(value, of: owner)
        case "Global": isGlobal = UnitSpec.fleetTrue.contains(value.lowercased())
        case "CPU": cpu = try UnitSpec.parseCPU(value)
        case "Memory": memory = try UnitSpec.parseMemory(value)
        case "Ports":
            for word in UnitSpec.splitList(value) { ports.append(try UnitSpec.port(word)) }
        case "Public":
            for word in UnitSpec.splitList(value) { publicPorts.append(try PortRange(word)) }
        case "Count":
            count = try UnitSpec.number(value, 0...Limits.count, "instance count")
        case "Spread": spread = value.isEmpty ? nil : value
        case "Pack": packs = try PolicyParser.boolean(value)
        case "Prefer":
            for word in UnitSpec.splitList(value) { prefer.append(try Requirement(word)) }
        case "Avoid": for word in UnitSpec.splitList(value) { avoid.append(try Requirement(word)) }
        case "Update": update = try UpdatePolicy(value)
        case "Retry": retry = try RetryPolicy(value)
        case "Health": health = try HealthPolicy(value)
        case "Exclusive": isExclusive = try PolicyParser.boolean(value)
        case "Sticky":
            let isFlag = Quantity.flag(value.lowercased())
            sticky =
                isFlag == false ? nil : isFlag == true ? .forever : try PolicyParser.duration(value)
        case "Ephemeral": isEphemeral = try PolicyParser.boolean(value)
        case "Standby": standby = try StandbyPolicy(value)
        case "Backup": backup = try BackupPolicy(value)
        case "BackupCommand": backupCommand = value.isEmpty ? nil : value
        case "Drain": drain = try PolicyParser.number(value, 0...Limits.count)
        case "Secret":
            for word in UnitSpec.splitList(value) where !hasOverlongList {
                try add(SecretMount(word))
            }
        case "File":
            let option = try FileOption(value)
            guard option.source.isEmpty else { throw option.notAttached }
        case "Image": image = value.isEmpty ? nil : try UnitSpec.parseImage(value)
        case "Namespace": namespace = value.isEmpty ? nil : try UnitSpec.parseName(value)
        case "Job": isJob = try PolicyParser.boolean(value)
        case "Schedule":
            schedule = value.isEmpty ? nil : try Calendar(value)
            if !value.isEmpty { isJob = true }
        case "Priority": priority = try UnitSpec.number(value, 0...Limits.priority, "priority")
        default: preconditionFailure("the option '\(key)' is in the table but has no parser")
        }
        guard !hasOverlongList else {
            throw UnitFault("too many values: \(key)= can have at most \(Limits.list)")
        }
    }

    private var hasOverlongList: Bool {
        let longest = max(
            machineOf.count, metadata.count, conflicts.count, replaces.count, ports.count)
        let secrets = secretMounts.count { $0.target != SecretVariable.credential }
        return max(longest, prefer.count, avoid.count, secrets, publicPorts.count) > Limits.list
    }

    /// Several values for one label are alternatives.
    private mutating func add(_ requirement: Requirement) {
        let place = metadata.firstIndex {
            $0.label == requirement.label && $0.comparison == requirement.comparison
                && (requirement.comparison == .equal || requirement.comparison == .unequal)
        }
        guard let place else { return metadata.append(requirement) }
        metadata[place].values += requirement.values
    }

    private mutating func add(_ secret: SecretMount) throws(UnitFault) {
        guard !secretMounts.contains(secret) else { return }
        if let other = secretMounts.first(where: { $0.target == secret.target }) {
            throw UnitFault(
                "the secrets '\(other.name)' and '\(secret.name)' are both at '\(secret.target)'")
        }
        secretMounts.append(secret)
        if !secrets.contains(secret.name) { secrets.append(secret.name) }
    }

    private func containerOnlyOptions(in file: UnitFile) -> [UnitFault] {
        let needs = "needs a Quadlet file, which has [Container] and no ExecStart="
        return [
            file.settings.first(where: \.isFileOption).map {
                UnitFault("File= \(needs)", line: $0.line)
            },
            file.containerCheck.map { UnitFault("Check=container \(needs)", line: $0.line) },
            secretMounts.first(where: \.hasPath).map {
                UnitFault("the path '\($0.target)' in Secret= \(needs)")
            },
        ].compactMap { $0 }
    }

    private func conflictingOptions(_ name: UnitName, suffix: String) -> [String] {
        var found: [String] = []
        if machine != nil, !machineOf.isEmpty || !conflicts.isEmpty || isGlobal || !replaces.isEmpty
        {
            found.append(
                "MachineID= cannot be combined with MachineOf=, Conflicts=, Replaces= or Global=")
        }
        if isGlobal, !machineOf.isEmpty || !replaces.isEmpty || count != nil {
            found.append("Global= cannot be combined with MachineOf=, Replaces= or Count=")
        }
        if !conflicts.isEmpty, !replaces.isEmpty {
            found.append("Conflicts= cannot be combined with Replaces=")
        }
        for other in machineOf
        where !hasOverlongList && (conflicts + replaces).contains(where: { $0.matches(other) }) {
            found.append("'\(other)' is in MachineOf= but also matches Conflicts= or Replaces=")
        }
        if let namespace, namespace != name.namespace ?? "" {
            let rest = name.description.dropFirst(name.namespace.map { $0.count + 1 } ?? 0)
            found.append("Namespace=\(namespace) requires the unit name '\(namespace):\(rest)'")
        }
        if isJob, isGlobal { found.append("Job= and Schedule= cannot be combined with Global=") }
        if isExclusive, isGlobal { found.append("Exclusive= cannot be combined with Global=") }
        if standby != nil || backup?.isEnabled == true || backupCommand != nil,
            (volumes + latentVolumes).isEmpty || !withLatentVolumes.keepsData
        {
            found.append(
                "Standby=, Backup= and BackupCommand= need a named volume or StateDirectory=, and "
                    + "cannot be combined with Ephemeral= or Global=")
        }
        if standby != nil, sticky == .forever || machine != nil {
            found.append("Standby= cannot be combined with Sticky=yes or MachineID=")
        }
        if isEphemeral, sticky == .forever {
            found.append("Ephemeral=yes cannot be combined with Sticky=yes")
        }
        if count != nil, !name.isTemplate {
            found.append("Count= requires a template: name the unit '\(name.prefix)@\(suffix)'")
        }
        return found
    }

    // MARK: Values

    /// The values of `Global=` that fleet reads as true.
    static let fleetTrue = ["true", "yes", "1", "on", "t"]

    /// Splits at white space. Double quotes keep a value with spaces together.
    static func splitList(_ text: String) -> [String] {
        var words: [String] = []
        var word = ""
        var isQuoted = false
        for character in text {
            if character == "\"" {
                isQuoted.toggle()
            } else if character.isWhitespace, !isQuoted {
                if !word.isEmpty { words.append(word) }
                word = ""
            } else {
                word.append(character)
            }
        }
        return word.isEmpty ? words : words + [word]
    }

    /// A pattern without a colon matches units of the same namespace.
    private mutating func patterns(
        _ text: String, of owner: String?
    ) throws(UnitFault) -> [Glob] {
        var patterns: [Glob] = []
        for word in UnitSpec.splitList(text).prefix(Limits.list + 1).map(Quadlet.serviceName) {
            let word = owner == nil || word.contains(":") ? word : "\(owner!):\(word)"
            do throws(Glob.Fault) {
                patterns.append(try Glob(Array(word.utf8)))
                wildcardBytes += word.utf8.drop { !"*?[".utf8.contains($0) }.count
            } catch {
                throw UnitFault("invalid pattern '\(word)': \(error)")
            }
        }
        return patterns
    }

    /// Parses "2", "0.25" or "250m" into millicores.
    package static func parseCPU(_ text: String) throws(UnitFault) -> Int {
        let thousandths: Int?
        if text.contains("-") {
            thousandths = nil
        } else if text.hasSuffix("m") {
            thousandths = Int(text.dropLast())
        } else {
            let halves = text.split(separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
            let rest = halves.count == 2 ? String(halves[1]) : ""
            let digits = rest + String(repeating: "0", count: max(0, 3 - rest.utf8.count))
            let whole = Int(halves[0])
            let part = Int(digits)
            thousandths = whole.flatMap { whole in
                digits.utf8.count == 3 && whole <= Limits.cpu
                    ? part.map { whole * 1_000 + $0 } : nil
            }
        }
        guard let thousandths, (0...Limits.cpu).contains(thousandths) else {
            throw UnitFault(
                "invalid CPU amount '\(text)': expected cores or millicores, such as '2', "
                    + "'0.25' or '250m'")
        }
        return thousandths
    }

    /// Parses "512M" or "2GiB" into bytes. As in systemd, suffixes are powers of 1024.
    package static func parseMemory(_ text: String) throws(UnitFault) -> Int {
        let powers = ["K": 10, "M": 20, "G": 30, "T": 40]
        let digits = text.prefix { $0.isASCII && $0.isNumber }
        let unit = String(text.dropFirst(digits.count).prefix(1)).uppercased()
        let rest = text.dropFirst(digits.count + 1)
        let power = unit.isEmpty ? 0 : powers[unit]
        guard let number = Int(digits), let power, ["", "iB", "B"].contains(String(rest)),
            number <= Limits.memory >> power
        else {
            throw UnitFault("invalid memory size '\(text)': expected a size such as '512M' or '2G'")
        }
        return number << power
    }

    /// Validates a name made of letters, digits and '-'.
    private static func parseName(_ text: String) throws(UnitFault) -> String {
        let isPlain = text.utf8.allSatisfy { byte in
            switch byte {
            case 0x30...0x39, 0x41...0x5A, 0x61...0x7A, UInt8(ascii: "-"): true
            default: false
            }
        }
        guard isPlain, (1...Limits.word).contains(text.utf8.count) else {
            throw UnitFault(
                "invalid name '\(text)': expected 1 to \(Limits.word) letters, digits or '-'"
            )
        }
        return text
    }

    private static func parseImage(_ text: String) throws(UnitFault) -> String {
        let isPlain = text.unicodeScalars.allSatisfy {
            switch $0 {
            case "a"..."z", "A"..."Z", "0"..."9", ".", "_", "-", "/", ":", "@", "[", "]": true
            default: false
            }
        }
        guard isPlain, !text.hasPrefix("-"), text.utf8.count <= Limits.image else {
            throw UnitFault("invalid image '\(text)': expected [REGISTRY/]NAME[:TAG][@DIGEST]")
        }
        return text
    }

    private static func port(_ text: String) throws(UnitFault) -> UInt16 {
        guard let port = UInt16(text), port > 0 else {
            throw UnitFault("invalid port '\(text)': expected a number from 1 to 65535")
        }
        return port
    }

    private static func number(
        _ text: String, _ range: ClosedRange<Int>, _ what: String
    ) throws(UnitFault) -> Int {
        guard let number = Int(text), range.contains(number) else {
            throw UnitFault(
                "invalid \(what) '\(text)': expected a number from \(range.lowerBound) to "
                    + "\(range.upperBound)")
        }
        return number
    }
}

extension Glob {
    package func matches(_ name: UnitName) -> Bool {
        let bytes = Array(name.description.utf8)
        let colon = UInt8(ascii: ":")
        // Units of other owners are meant only where one is named.
        return (has(colon) || !bytes.contains(colon)) && matches(bytes.span)
    }
}
