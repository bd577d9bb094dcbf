package import Base

/// What a unit asks of the cluster: the sections `[X-Fleet]`, with fleet's meaning, and `[X-Martlet]`.
///
/// Where fleet was wrong it is not followed: a wish without exactly one sign is an error in place of
/// nothing, an unknown setting too, and what conflicts does so wherever it stands.
package struct Demand: Equatable, Sendable {
    /// A machine's id, the first 8 letters of it, or its name.
    package var machine: String?
    /// Where all these units are.
    package var beside: [UnitName] = []
    package var metadata: [Requirement] = []
    /// Names of units, with wildcards, that must not be on the same machine; it holds both ways.
    package var conflicts: [Glob] = []
    /// The same, but those give way.
    package var replaces: [Glob] = []
    /// On every machine that suits.
    package var isGlobal = false
    /// Thousandths of a core; bytes.
    package var cpu = 0
    package var memory = 0
    /// Of the machine; two units with the same one do not go together.
    package var ports: [UInt16] = []
    /// Instances of a template.
    package var count: Int?
    /// Instances go to machines that differ in this label, as far as they can.
    package var spread: String?
    /// It goes to the fullest machine with room for it, so that others stay empty.
    package var packs = false
    package var prefer: [Requirement] = []
    package var avoid: [Requirement] = []
    package var update = UpdatePolicy()
    package var retry = RetryPolicy()
    package var health: HealthPolicy?
    /// Who waits with a higher one is placed first, and may take the place of one with a lower.
    package var priority = 0
    /// Never runs twice, not even for a moment.
    package var isExclusive = false
    /// It waits so long for a machine that is away, and is not moved without need; nil: like all others.
    package var sticky: Instant.Span?
    /// So many of a template's instances may be away at once because machines are emptied.
    package var drain = 1
    /// What the cluster keeps for it, by name; it finds them in `$CREDENTIALS_DIRECTORY`.
    package var secrets: [String] = []
    /// Whose it is; its name in the cluster begins with that: "shop:web.service".
    package var namespace: String?
    /// It is over when it has ended well, and is not started again.
    package var isJob = false
    /// When a job begins, as `OnCalendar=` has it, in UTC; systemd.time(7).
    package var schedule: Calendar?

    package init() {}

    /// What the file says of the unit with this name; all that is wrong with it goes to `faults`.
    package init(_ file: UnitFile, of name: UnitName, _ faults: inout [UnitFault]) {
        faults += file.faults
        for setting in file.settings {
            let isOurs = setting.section == "X-Martlet"
            guard isOurs || setting.section == "X-Fleet" else { continue }
            let key = Demand.old[setting.key] ?? setting.key
            do throws(UnitFault) {
                let known = isOurs ? Demand.fleet + Demand.own : Demand.fleet
                guard known.contains(key) else {
                    throw UnitFault(
                        "[\(setting.section)] has no setting '\(setting.key)'"
                            + Suggestion.question(setting.key, among: known))
                }
                try set(key, name.expand(setting.value), name.namespace.map(String.init))
            } catch {
                faults.append(UnitFault(error.message, line: setting.line))
            }
        }
        faults += contradictions(name).map { UnitFault($0) }
        faults = Array(faults.prefix(Limits.faults))
    }

    private static let fleet = [
        "MachineID", "MachineOf", "MachineMetadata", "Conflicts", "Global", "Replaces",
    ]
    private static let own = [
        "CPU", "Memory", "Ports", "Count", "Spread", "Prefer", "Avoid", "Priority", "Update",
        "Retry", "Health", "Exclusive", "Sticky", "Drain", "Secret", "Namespace", "Job", "Schedule",
        "Pack",
    ]
    private static let old = [
        "X-ConditionMachineID": "MachineID", "X-ConditionMachineOf": "MachineOf",
        "X-ConditionMachineMetadata": "MachineMetadata", "X-Conflicts": "Conflicts",
    ]

    private mutating func set(
        _ key: String, _ value: String, _ owner: String?
    ) throws(UnitFault) {
        switch key {
        case "MachineID": machine = machine ?? (value.isEmpty ? nil : value)
        case "MachineOf":
            for word in Demand.words(value) { beside.append(try UnitName(word, of: owner)) }
        case "MachineMetadata":
            for word in Demand.words(value) { add(try Requirement(word)) }
        case "Conflicts": conflicts += try Demand.patterns(value, of: owner)
        case "Replaces": replaces += try Demand.patterns(value, of: owner)
        case "Global": isGlobal = ["true", "yes", "1", "on", "t"].contains(value.lowercased())
        case "CPU": cpu = try Demand.cores(value)
        case "Memory": memory = try Demand.bytes(value)
        case "Ports":
            for word in Demand.words(value) { ports.append(try Demand.port(word)) }
        case "Count":
            count = try Demand.number(value, 0...Limits.count, "how many instances there are")
        case "Spread": spread = value.isEmpty ? nil : value
        case "Pack": packs = try Policy.flag(value)
        case "Prefer": for word in Demand.words(value) { prefer.append(try Requirement(word)) }
        case "Avoid": for word in Demand.words(value) { avoid.append(try Requirement(word)) }
        case "Update": update = try UpdatePolicy(value)
        case "Retry": retry = try RetryPolicy(value)
        case "Health": health = try HealthPolicy(value)
        case "Exclusive": isExclusive = try Policy.flag(value)
        case "Sticky":
            let isFlag = Quantity.flag(value.lowercased())
            sticky = isFlag == false ? nil : isFlag == true ? .forever : try Policy.span(value)
        case "Drain": drain = try Policy.number(value, 0...Limits.count)
        case "Secret": for word in Demand.words(value) { secrets.append(try Demand.plain(word)) }
        case "Namespace": namespace = value.isEmpty ? nil : try Demand.plain(value)
        case "Job": isJob = try Policy.flag(value)
        case "Schedule":
            schedule = value.isEmpty ? nil : try Calendar(value)
            if !value.isEmpty { isJob = true }
        case "Priority": priority = try Demand.number(value, 0...Limits.priority, "a priority")
        default: preconditionFailure("'\(key)' is known and not read")
        }
        let longest = max(
            beside.count, metadata.count, conflicts.count, replaces.count, ports.count)
        guard max(longest, prefer.count, avoid.count, secrets.count) <= Limits.list else {
            throw UnitFault("a list has at most \(Limits.list) entries")
        }
    }

    /// Values of one label are alternatives.
    private mutating func add(_ wish: Requirement) {
        let place = metadata.firstIndex {
            $0.label == wish.label && $0.comparison == wish.comparison
                && (wish.comparison == .equal || wish.comparison == .unequal)
        }
        guard let place else { return metadata.append(wish) }
        metadata[place].values += wish.values
    }

    private func contradictions(_ name: UnitName) -> [String] {
        var found: [String] = []
        if machine != nil, !beside.isEmpty || !conflicts.isEmpty || isGlobal || !replaces.isEmpty {
            found.append("with MachineID= there is nothing to choose: leave the other wishes out")
        }
        if isGlobal, !beside.isEmpty || !replaces.isEmpty || count != nil {
            found.append("Global= means every machine: leave MachineOf=, Replaces= and Count= out")
        }
        if !conflicts.isEmpty, !replaces.isEmpty {
            found.append("Conflicts= and Replaces= do not go together")
        }
        for other in beside where (conflicts + replaces).contains(where: { $0.matches(other) }) {
            found.append("'\(other)' is wanted on the same machine, and not wanted there")
        }
        if let namespace, namespace != name.namespace ?? "" {
            found.append("it belongs to '\(namespace)': call it '\(namespace):\(name)'")
        }
        if isJob, isGlobal { found.append("a job has an end: Global= is for what goes on") }
        if isExclusive, isGlobal { found.append("Exclusive= means one machine, Global= all") }
        if count != nil, !name.isTemplate {
            found.append("only a template has Count=: call it '\(name.prefix)@.\(name.kind)'")
        }
        return found
    }

    // MARK: Values

    /// Separated by blanks; what has a blank in it stands in double quotes.
    private static func words(_ text: String) -> [String] {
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

    /// Without a colon they are about units of the same owner.
    private static func patterns(
        _ text: String, of owner: String?
    ) throws(UnitFault) -> [Glob] {
        var patterns: [Glob] = []
        for word in words(text) {
            let word = owner == nil || word.contains(":") ? word : "\(owner!):\(word)"
            do throws(Glob.Fault) {
                patterns.append(try Glob(Array(word.utf8)))
            } catch {
                throw UnitFault("'\(word)': \(error)")
            }
        }
        return patterns
    }

    /// "2", "0.25", "250m"
    package static func cores(_ text: String) throws(UnitFault) -> Int {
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
                "'\(text)' is no part of a machine's cores: write '2', '0.25' or '250m'")
        }
        return thousandths
    }

    /// "512M", "2GiB", as systemd has them: by 1024.
    package static func bytes(_ text: String) throws(UnitFault) -> Int {
        let powers = ["K": 10, "M": 20, "G": 30, "T": 40]
        let digits = text.prefix { $0.isASCII && $0.isNumber }
        let unit = String(text.dropFirst(digits.count).prefix(1)).uppercased()
        let rest = text.dropFirst(digits.count + 1)
        let power = unit.isEmpty ? 0 : powers[unit]
        guard let number = Int(digits), let power, ["", "iB", "B"].contains(String(rest)),
            number <= Limits.memory >> power
        else { throw UnitFault("'\(text)' is no amount of memory: write '512M' or '2G'") }
        return number << power
    }

    /// A name of letters, digits and '-'.
    private static func plain(_ text: String) throws(UnitFault) -> String {
        let isPlain = text.utf8.allSatisfy { byte in
            switch byte {
            case 0x30...0x39, 0x41...0x5A, 0x61...0x7A, UInt8(ascii: "-"): true
            default: false
            }
        }
        guard isPlain, (1...Limits.word).contains(text.utf8.count) else {
            throw UnitFault(
                "'\(text)' is no name: letters, digits and '-' are possible, at most \(Limits.word)"
            )
        }
        return text
    }

    private static func port(_ text: String) throws(UnitFault) -> UInt16 {
        guard let port = UInt16(text), port > 0 else {
            throw UnitFault("'\(text)' is no port: write a number from 1 to 65535")
        }
        return port
    }

    private static func number(
        _ text: String, _ range: ClosedRange<Int>, _ what: String
    ) throws(UnitFault) -> Int {
        guard let number = Int(text), range.contains(number) else {
            throw UnitFault(
                "'\(text)' does not say \(what): write a number from \(range.lowerBound) to "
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
