package import ArgumentParser
internal import Base
internal import Client
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import Patches
internal import UpdateOperations
internal import Wire

package struct UpdateStatusVerb: Verb {
    package static let examples = [
        Example("Show the slots of this machine", "martlet update status"),
        Example(
            "Show all machines, the rollout and the reboot lock", "martlet update status --all"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "status", "Show the releases in a machine's two slots, and the state of patches.",
            more: "With --all, the exit code is 1 if a machine does not respond. --all is the "
                + "default on a computer without Martlet's daemons.")
    }

    @OptionGroup package var target: UpdateTargetFlags
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        var target = target
        if target.arguments.isEmpty, !Descriptor.exists("/run/martlet"),
            !Descriptor.exists("/run/martlet-update")
        {
            target.all = true
        }
        let answers = try UpdateTargetFlags.ask(try target.resolveAll(session), session) {
            $0.updateStatus(within: $1, then: $2)
        }
        try target.report(answers, "read the slots of", session) { answers in
            guard target.all else { return answers.text { $1.text } }
            var table = Table(UpdateStatusResponse.columns)
            for answer in answers {
                table.add(
                    [answer.target.machine] + ((try? answer.result.get())?.row ?? ["no answer"]))
            }
            let notices = (try? session.updateCluster()).map { PatchStatus($0).lines + $0.notices }
            return ([table.text] + (notices ?? [])).joined(separator: "\n")
        }
    }
}

package struct UpdateHistoryVerb: Verb {
    package static let examples = [
        Example("Show what happened to a machine", "martlet update history --machine m1")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "history", "Show a machine's last 100 downloads, installations, reboots and failures.")
    }

    @OptionGroup package var target: UpdateTargetFlags
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let answers = try UpdateTargetFlags.ask(try target.resolveAll(session), session) {
            $0.updateStatus(within: $1, then: $2)
        }
        try target.report(answers, "read the history of", session, json: \.historyJSON) { answers in
            let events = answers.flatMap { answer in
                let status = try? answer.result.get()
                return (status?.history ?? []).map { (machine: status!.machine, event: $0) }
            }
            var table = Table(["TIME", "MACHINE", "EVENT"])
            for (machine, event) in events.sorted(by: { $0.event.time < $1.event.time }) {
                table.add([UTC.text(seconds: event.time), machine, event.text])
            }
            return events.isEmpty ? "no updates yet" : table.text
        }
    }
}

package struct UpdateWhyVerb: Verb {
    package static let examples = [
        Example("Find out why a machine has not updated", "martlet update why --machine m1")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "why", "Explain what a machine waits for, and why its last update failed.",
            more: "After a failed boot it also shows the end of that boot's log.")
    }

    @OptionGroup package var target: UpdateTargetFlags
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try target.run(
            "read the state of", session, { $0.updateStatus(within: $1, then: $2) },
            json: \.explanationJSON, text: { $1.explanation })
    }
}

extension UpdateStatusResponse {
    fileprivate var historyJSON: JSON {
        let events = history.map {
            Rendering.object([
                ("time", .string(UTC.text(seconds: $0.time))), ("event", .string($0.text)),
            ])
        }
        return Rendering.object([("machine", .string(machine)), ("history", .array(events))])
    }

    fileprivate var explanation: String {
        let log =
            failureLog.isEmpty
            ? [] : ["  the end of the failed boot's log:"] + failureLog.map { "    " + $0 }
        let title = machine + (runningSlot.map { " runs version \($0.version)" } ?? "")
        return Rendering.escapedLines([title] + reasons.map { "  " + $0 } + log)
    }
}
