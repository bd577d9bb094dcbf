package import ArgumentParser
internal import Base
internal import Client
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import UpdateOperations
internal import Wire

package struct UpdateCheckVerb: Verb {
    package static let examples = [
        Example("Ask for a new release now", "martlet update check --all")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "check", "Make a machine ask its update server or source now.",
            more:
                "If there is a new release, the machine installs it and reboots as its strategy says. The exit code is 1 if a source cannot be asked."
        )
    }

    @OptionGroup package var target: UpdateTargetFlags
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try target.run(
            "check for updates on", session,
            { $0.check(within: globalOptions.timeout == nil ? UpdateLimits.check : $1, then: $2) },
            text: { _, status in
                "\(status.machine): \(status.lastCheck)\(status.detail.isEmpty ? "" : "; \(status.detail)")"
                    .printable
            })
    }
}

package struct UpdateRollbackVerb: Verb {
    package static let examples = [
        Example("Return to the previous release", "martlet update rollback --machine m1")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "rollback", "Make the release in the other slot boot next.",
            more: """
                It takes effect with 'martlet update reboot'. If an installed release still waits \
                for its reboot, that release is withdrawn instead. The machine does not install the \
                release again by itself.
                """)
    }

    @OptionGroup package var target: UpdateTargetFlags
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try target.run(
            "roll back", session, { $0.rollback(within: $1, then: $2) },
            text: {
                machine, status in
                let next = status.nextSlot?.title ?? "the other slot"
                return status.nextSlot?.running == true
                    ? "withdrew the pending update; \(machine.name) stays on \(next)"
                    : "\(machine.name) boots \(next) next. Apply it with 'martlet update reboot --coordinated\(target.arguments)'"
            })
    }
}

package struct UpdateHoldVerb: Verb {
    package static let examples = [
        Example("Keep a machine as it is", "martlet update hold --machine m1 --reason audit")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "hold", "Keep automatic updates and rollouts off a machine.",
            more:
                "The hold lasts until 'martlet update unhold', and cancels a coordinated reboot that has not begun. 'install' and 'reboot' still work."
        )
    }

    @Option(help: ArgumentHelp("A note for others.", valueName: "text")) package var reason =
        "no reason given"
    @OptionGroup package var target: UpdateTargetFlags
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard !reason.isEmpty else { throw .usage("--reason must not be empty") }
        try target.run(
            "hold", session, { $0.hold(UpdateHoldRequest(reason: reason), within: $1, then: $2) },
            text: { machine, _ in "\(machine.name) is on hold" })
    }
}

package struct UpdateUnholdVerb: Verb {
    package static let examples = [
        Example("Let a machine update again", "martlet update unhold --machine m1")
    ]
    package static var configuration: CommandConfiguration {
        entry("unhold", "Release the hold of a machine.")
    }

    @OptionGroup package var target: UpdateTargetFlags
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try target.run(
            "release the hold of", session, { $0.hold(UpdateHoldRequest(), within: $1, then: $2) },
            text: { machine, _ in "\(machine.name) may update again" })
    }
}

package struct UpdateUnlockVerb: Verb {
    package static let examples = [
        Example(
            "Free the lock of a machine that will not come back", "martlet update unlock m1 --yes")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "unlock", "Take the reboot lock from a machine.",
            more:
                "The lock never expires. A machine that is running and still wants to reboot asks for it again; to stop that, use 'martlet update hold'."
        )
    }

    @Argument(help: "The name of the machine.") package var machine: String
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let key = SystemKeys.reboots + Array(machine.utf8)
        guard try session.readKey(key, "read the reboot lock") != nil else {
            throw .failed("'\(machine)' does not have the reboot lock. Try 'martlet status'")
        }
        try session.confirm(
            yes, "let other machines reboot although '\(machine.printable)' is not back")
        let _: DeleteRangeResponse = try session.call("release the reboot lock") {
            $0.delete(DeleteRangeRequest(key: key), session.retryPolicy, then: $1)
        }
        session.print(
            .array([.string(machine)]), or: "released the reboot lock of '\(machine.printable)'")
    }
}
