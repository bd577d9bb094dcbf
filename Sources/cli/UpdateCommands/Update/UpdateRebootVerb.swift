package import ArgumentParser
internal import Base
internal import Client
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import UpdateOperations
internal import Wire

package struct UpdateRebootVerb: Verb {
    package static let examples = [
        Example(
            "Start an installed release, and wait for the outcome",
            "martlet update reboot --machine m1 --wait --yes")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "reboot", "Reboot a machine into the slot that is set to boot next.",
            more: """
                It reboots at once, unless --coordinated or --all is given: then each machine waits \
                for the reboot lock and is drained first. With --wait it returns when the machine is back and its boot is confirmed. If the \
                machine fell back to the old release, it prints the reason and exits with 1. \
                --timeout limits the wait, and defaults to 20m.
                """)
    }

    @Flag(help: "Wait until the machine is back and its boot is confirmed.") package var wait =
        false
    @Flag(help: "Take the cluster's reboot lock, keep the quorum, and move the units away first.")
    package var coordinated = false
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var target: UpdateTargetFlags
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let targets = try target.resolveAll(session)
        guard !wait || !targets.contains(where: \.isLocal) else {
            throw .usage("--wait must run on another machine, with --machine or --address")
        }
        try session.confirm(
            yes, "reboot \(target.all ? "all machines, one at a time" : targets[0].name)")
        let request = UpdateRebootRequest(coordinated: coordinated || target.all)
        var answers = try UpdateTargetFlags.ask(targets, session) {
            $0.reboot(request, within: $1, then: $2)
        }
        for index in answers.indices where wait {
            guard case .success(let before) = answers[index].result else { continue }
            answers[index].result = .success(
                try follow(answers[index].target, from: before, session))
            if request.coordinated {
                try awaitRelease(
                    by: answers[index].target.machine.isEmpty
                        ? before.machine : answers[index].target.machine, session)
            }
        }
        try target.report(answers, "reboot", session) {
            $0.text { machine, status in
                guard !wait else {
                    return "\(machine.name) runs \(status.runningSlot?.title ?? "no slot")"
                }
                let slot = status.nextSlot.map { " into \($0.title)" } ?? ""
                return request.coordinated
                    ? "\(machine.name) reboots\(slot) when it has the reboot lock"
                    : "\(machine.name) is rebooting\(slot)"
            }
        }
    }

    /// A machine gives the lock back when it is healthy, also after a boot that was no trial.
    private func awaitRelease(by machine: String, _ session: CommandContext) throws(CommandError) {
        let deadline = session.loop.now + (globalOptions.timeout?.span ?? UpdateLimits.reboot)
        let key = SystemKeys.reboots + Array(machine.utf8)
        while true {
            if case .success(nil) = Result(catching: {
                try session.readKey(key, "read the reboot lock")
            }) {
                return
            }
            guard session.loop.now < deadline else {
                throw .failed(
                    "timed out waiting for '\(machine.printable)' to release the reboot lock")
            }
            _ = session.loop.run(for: UpdateLimits.poll) { false }
        }
    }

    /// Returns the status of the confirmed boot.
    private func follow(
        _ target: UpdateTarget, from before: UpdateStatusResponse, _ session: CommandContext
    ) throws(CommandError) -> UpdateStatusResponse {
        let deadline = session.loop.now + (globalOptions.timeout?.span ?? UpdateLimits.reboot)
        var printed: Set<String> = []
        while true {
            let timeout = min(
                UpdateLimits.pollTimeout, globalOptions.timeout?.span ?? UpdateLimits.reboot)
            let answers = try UpdateTargetFlags.ask([target], session) {
                $0.updateStatus(within: timeout, then: $2)
            }
            let status = try? answers[0].result.get()
            switch RebootOutcome(before: before, now: status) {
            case .confirmed: return status!
            case .failed(let reason):
                if session.isJSON, let status { session.print(status.json) }
                throw .failed("\(target.name) \(reason)")
            case .pending(let state):
                guard session.loop.now < deadline else {
                    throw .failed("timed out waiting for \(target.name): \(state)")
                }
                if printed.insert(state).inserted {
                    session.terminal.printError("waiting for \(target.name): \(state)")
                }
            }
            _ = session.loop.run(for: UpdateLimits.poll) { false }
        }
    }
}

/// How a reboot stands, from the status at its start and the latest one.
enum RebootOutcome: Equatable {
    case pending(String)
    case confirmed(slot: String)
    /// The reason follows the machine's name.
    case failed(String)

    /// `now` is nil while the machine does not answer.
    init(before: UpdateStatusResponse, now: UpdateStatusResponse?) {
        guard let now else {
            self = .pending("no answer")
            return
        }
        guard now.rebootCalledOff.isEmpty || now.boot != before.boot || now.activity == "rebooting"
        else {
            self = .failed("does not reboot: \(now.rebootCalledOff.printable)")
            return
        }
        guard now.boot != before.boot else {
            self = .pending(
                now.activity == "idle" && !now.detail.isEmpty
                    ? now.detail.printable : "shutting down")
            return
        }
        guard now.activity != "verifying-boot", now.activity != "rebooting" else {
            self = .pending(now.activityText.printable)
            return
        }
        let running = now.runningSlot?.title ?? "no slot"
        if let wanted = before.nextSlot, wanted.name != now.runningSlot?.name {
            let reason =
                now.failedVersion == wanted.version ? now.failure : "the boot loader skipped it"
            self = .failed(
                "fell back to \(running); "
                    + "version \(wanted.version) failed: \(reason)".printable)
        } else if now.failedVersion == now.runningSlot?.version, now.failure != before.failure {
            self = .failed("runs \(running) as before; it failed \(now.failure.printable)")
        } else if now.runningSlot?.state == .slotGood {
            self = .confirmed(slot: running)
        } else {
            self = .failed("runs \(running), but \(now.detail.printable)")
        }
    }
}
