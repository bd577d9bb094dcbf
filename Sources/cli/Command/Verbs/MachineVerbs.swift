package import ArgumentParser
internal import Base
internal import Client
internal import Fleet
internal import Wire

package struct MachineNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "machine", "The machines that run the cluster's units.",
            [
                MachineListVerb.self, MachineShowVerb.self, MachineWhyVerb.self,
                MachineLabelVerb.self,
                MachineCordonVerb.self, MachineUncordonVerb.self, MachineDrainVerb.self,
                MachineShellVerb.self,
            ])
    }
    @OptionGroup package var reach: Reach
    package init() {}
}

package struct MachineListVerb: Verb {
    package static let examples = [Example("All machines", "martlet machine list")]
    package static var configuration: CommandConfiguration {
        entry("list", "List the machines and what they run.", aliases: ["ls"])
    }
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        let book = try session.unitBook(ofAll: true)
        let names = book.machineNames
        session.print(
            .array(names.map { Rendering.json(machine: $0, book) }),
            or: Rendering.words(machinesOf: book))
    }
}

extension Session {
    /// By its name, its id, or how the id begins: fleet's tools show eight letters of it.
    func knownMachine(_ name: String, _ book: UnitBook) throws(Complaint) -> String {
        guard !book.machineNames.contains(name) else { return name }
        let alike = book.machines.keys.sorted().filter {
            name.utf8.count >= Limits.shortID && book.machines[$0]!.id.hasPrefix(name)
        }
        if alike.count == 1 { return alike[0] }
        guard alike.isEmpty else {
            throw .misused("'\(name)' may be \(alike.joined(separator: " or ")): write more of it")
        }
        let near = Suggestion.nearest(to: name, among: book.machineNames)
        throw .failed(
            "there is no machine '\(name)'. "
                + (near.map { "Did you mean '\($0)'?" } ?? "Try 'martlet machine list'"))
    }

    func mark(
        _ names: [String], _ done: String, _ body: (inout MachineMark) -> Void
    ) throws(Complaint) {
        guard !names.isEmpty else { throw .misused("name at least one machine") }
        let book = try unitBook(ofAll: true)
        var known: [String] = []
        for name in names { known.append(try knownMachine(name, book)) }
        for name in known {
            var mark = book.marks[name] ?? MachineMark()
            body(&mark)
            let key = SystemKeys.marks + Array(name.utf8)
            let _: PutResponse = try ask("mark '\(name)'") {
                $0.put(PutRequest(key: key, value: mark.encoded), patience, then: $1)
            }
        }
        print(
            .array(known.map { .string($0) }),
            or: known.map { "'\($0)' \(done)" }.joined(separator: "\n"))
    }
}

package struct MachineShowVerb: Verb {
    package static let examples = [Example("One machine and its units", "martlet machine show m1")]
    package static var configuration: CommandConfiguration {
        entry("show", "Show a machine and what it runs.")
    }
    @Argument(help: "Its name.") package var machine: String
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        let book = try session.unitBook(ofAll: true)
        let machine = try session.knownMachine(machine, book)
        session.print(
            Rendering.json(machine: machine, book), or: Rendering.words(machine: machine, book))
    }
}

package struct MachineWhyVerb: Verb {
    package static let examples = [Example("Why it has so little", "martlet machine why m1")]
    package static var configuration: CommandConfiguration {
        entry("why", "Say why a machine has the units it has, and not the others.")
    }
    @Argument(help: "Its name.") package var machine: String
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        let book = try session.unitBook(ofAll: true)
        let machine = try session.knownMachine(machine, book)
        let words = UnitReasons(book).lines(machine: machine)
        session.print(
            Rendering.object([
                ("machine", .string(machine)), ("reasons", .array(words.map { .string($0) })),
            ]),
            or: ([Rendering.words(machine: machine, book)] + words).joined(separator: "\n"))
    }
}

package struct MachineLabelVerb: Verb {
    package static let examples = [
        Example("Say what it has", "martlet machine label m1 disk=ssd"),
        Example("Take it back", "martlet machine label m1 disk="),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "label", "Give a machine labels that units can ask for.",
            more: "They count before what it says of itself (martlet-scheduler --label).")
    }
    @Argument(help: "Its name.") package var machine: String
    @Argument(help: "Labels; without a value, to be taken back.") package var labels: [String]
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        guard labels.count <= Limits.labels else {
            throw .misused("a machine has at most \(Limits.labels) labels")
        }
        var changes: [(name: String, value: String)] = []
        for text in labels {
            let halves = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard halves.count == 2, !halves[0].isEmpty else {
                throw .misused(
                    "'\(text)' is no label: write 'disk=ssd', or 'disk=' to take it back")
            }
            changes.append((String(halves[0]), String(halves[1])))
        }
        try session.mark([machine], "has its labels") { mark in
            for change in changes {
                mark.labels.removeAll { $0.name == change.name }
                mark.labels.append(MachineLabel(name: change.name, value: change.value))
            }
        }
    }
}

package struct MachineCordonVerb: Verb {
    package static let examples = [Example("Nothing new for it", "martlet machine cordon m1")]
    package static var configuration: CommandConfiguration {
        entry("cordon", "Give machines no new units; what runs there goes on.")
    }
    @Argument(help: "Their names.") package var machines: [String] = []
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        try session.mark(machines, "gets no new units") { $0.cordoned = true }
    }
}

package struct MachineUncordonVerb: Verb {
    package static let examples = [Example("After the work on it", "martlet machine uncordon m1")]
    package static var configuration: CommandConfiguration {
        entry("uncordon", "Let machines have units again, after 'cordon' or 'drain'.")
    }
    @Argument(help: "Their names.") package var machines: [String] = []
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        try session.mark(machines, "gets units again") {
            $0.cordoned = false
            $0.draining = false
            $0.deadline = 0
        }
    }
}
