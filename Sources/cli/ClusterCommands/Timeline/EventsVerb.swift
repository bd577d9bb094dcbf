package import ArgumentParser
internal import Base
internal import Client
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import Timeline
internal import UnitFiles
internal import Wire

package struct EventsVerb: Verb {
    package static let examples = [
        Example("Find out why a unit restarted", "martlet events --unit web@1.service"),
        Example("Watch a machine", "martlet events --machine m1 --follow"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "events", "Show what happened in the cluster, and who asked for it.",
            more: """
                The timeline has the last 10,000 updates, configuration changes, placements, health \
                changes and requests. The events of a unit include those of its template or \
                instances, and those of the machines that it was on. Repeated changes of a unit's \
                health or placement are folded into one line, and a project's deployment is shown \
                without its steps. With --json, each event is one line, and none is folded or left out.
                """)
    }
    @Option(help: "Show only the events of this machine.") package var machine: String?
    @Option(help: "Show only the events of this unit.") package var unit: String?
    @Flag(help: "Also show what deployments do to each unit, as --unit and --machine do.")
    package var steps = false
    @Flag(name: .shortAndLong, help: "Keep printing new events.") package var follow = false
    @Option(name: [.customShort("n"), .long], help: "The number of recent events to show.")
    package var lines: UInt32 = 100
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        var events: [TimelineEvent] = []
        var keys: Set<[UInt8]> = []
        let project = ProjectScope(session)?.project
        let add = { (pair: KeyValue) in
            guard keys.insert(pair.key).inserted, let event = TimelineEvent(decoding: pair.value),
                project.map(event.concerns) ?? true
            else { return }
            events.append(event)
        }
        try session.scan(Timeline.prefix, "read the timeline", each: add)
        let name = try unit.map { (unit) throws(CommandError) in
            try UnitLookup.name(unit, session) {
                !Timeline.select(events, machine: nil, unit: $0.description).isEmpty
            }.description
        }
        let entries = {
            let chosen = Timeline.select(events, machine: machine, unit: name)
            let hasSteps = steps || session.isJSON || machine ?? name != nil
            return Timeline.entries(
                hasSteps ? chosen : Timeline.withoutSteps(chosen), isFolded: !session.isJSON)
        }
        let recent = entries().suffix(Int(lines))
        for entry in recent { show(entry, session) }
        if recent.isEmpty, let advice = advice(among: events) { session.note(advice.printable) }
        guard follow else {
            return recent.isEmpty && !session.isJSON
                ? session.terminal.print("no events found") : ()
        }
        session.terminal.flush()
        let interrupt = Interrupt(session)
        defer { interrupt.close() }
        let replica = try session.client().replica(
            Timeline.prefix, to: SystemKeys.end(of: Timeline.prefix)
        ) { notice in
            let known = events.count
            notice.replay(
                reset: {},
                apply: { pair, value in if value == nil { keys.remove(pair.key) } else { add(pair) }
                })
            let new = events[known...]
            let earliest = new.map(\.time).min() ?? .max
            // An event that keeps repeating is shown again each time that its count has doubled.
            for entry in entries()
            where entry.event.time >= earliest && new.contains(entry.event)
                && entry.count.nonzeroBitCount == 1
            {
                show(entry, session)
            }
            events.removeFirst(max(0, events.count - Timeline.capacity))
            session.terminal.flush()
        }
        defer { replica.cancel() }
        while !session.loop.run(
            for: .seconds(3_600), until: { interrupt.came || session.terminal.writeError != nil })
        {}
    }

    /// A name without events may be a service's without its project, or misspelt.
    private func advice(among events: [TimelineEvent]) -> String? {
        guard let word = unit ?? machine else { return nil }
        let units = events.flatMap(\.units).map { String($0.prefix { $0 != "@" && $0 != "." }) }
        let names = Set(unit == nil ? events.map(\.machine) : units).sorted()
        guard !names.contains(word) else { return nil }
        let near =
            names.first { $0.hasSuffix(":" + word) } ?? Suggestion.nearest(to: word, among: names)
        return "the timeline does not know '\(word)'"
            + (near.map { ". Did you mean '\($0)'?" } ?? "")
    }

    private func show(_ entry: FoldedEvent, _ session: CommandContext) {
        let event = entry.event
        let names = [event.units.joined(separator: ", "), event.machine].filter { !$0.isEmpty }
        let subject = event.kind == .request ? event.user : names.joined(separator: " on ")
        let kind = (event.stage == nil ? event.kind.rawValue : "project").padded(to: 13)
        let time = UTC.text(seconds: UInt64(event.time / 1_000))
        let words = [time, kind, event.stage == nil ? subject : "", entry.text]
        session.print(
            event.json, or: TerminalText.escape(words.filter { !$0.isEmpty }.joined(separator: " "))
        )
    }
}
