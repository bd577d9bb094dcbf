package import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import Patches
internal import Wire

package struct PatchesNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        CommandConfiguration(
            commandName: "patches",
            abstract: "Let the cluster build and roll out Debian's updates by itself.",
            subcommands: [
                PatchStatusVerb.self, PatchOnVerb.self, PatchOffVerb.self, PatchCheckVerb.self,
                PatchRunVerb.self,
            ], defaultSubcommand: PatchStatusVerb.self)
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

private var windowHelp: ArgumentHelp {
    ArgumentHelp(
        "When the cluster changes by itself: days, a start in UTC and a length. May be repeated. "
            + "Default: the last one given, or 'Sun 02:00 4h'.", valueName: "window")
}

extension PatchStatus {
    init(_ view: ClusterView) { self.init(view, at: Loop.wallClock.nanoseconds / 1_000_000_000) }
}

package struct PatchStatusVerb: Verb {
    package static let examples = [
        Example("Show which packages wait for the window", "martlet update patches status")
    ]
    package static var configuration: CommandConfiguration {
        entry("status", "Show the last check, and each package that the next release changes.")
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let status = PatchStatus(try session.updateCluster())
        var table = Table(["PACKAGE", "SOURCE", "FROM", "TO", "SECURITY"])
        for change in status.changes {
            let cells = [change.name, change.source, change.oldVersion, change.newVersion]
            table.add(cells.map { $0.isEmpty ? "-" : $0 } + [change.security ? "yes" : "no"])
        }
        let lines = status.lines + (status.changes.isEmpty ? [] : ["", table.text])
        session.print(
            status.json,
            or: lines.isEmpty ? "no machine runs the image" : lines.joined(separator: "\n"))
    }
}

package struct PatchOnVerb: Verb {
    package static let examples = [
        Example("Turn patches on, with the CLI of a kit", "martlet update patches on"),
        Example("Choose the window", "martlet update patches on --window 'Tue,Thu 03:00 2h'"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "on", "Turn patches on, or change their settings.",
            more: """
                Each day a member then compares the cluster's release with Debian's archive. If a \
                package has changed, it builds the next release, which is rolled out in the window. \
                A check begins at once.
                """)
    }

    @Option(help: windowHelp) package var window: [String] = []
    @Option(
        help: ArgumentHelp(
            "The builder of the release that the machines run: martlet-VERSION.builder.tar. "
                + "Default: the one that the cluster has, or the one in this program's kit.",
            valueName: "file"))
    package var builder: String?
    @Option(
        help: ArgumentHelp(
            "A mirror of Debian's archive, such as http://mirror.example.org/debian; '' for Debian's own.",
            valueName: "url"))
    package var mirror: String?
    @Option(
        help: ArgumentHelp(
            "A mirror of the security archive. Default: the mirror's URL with '-security' appended.",
            valueName: "url"))
    package var securityMirror: String?
    @Option(
        help: ArgumentHelp(
            "The OpenPGP public key of a mirror that signs its own lists. It replaces Debian's keys.",
            valueName: "file"))
    package var archiveKey: String?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        var change = PatchChange()
        (change.isOn, change.checks, change.windows) = (true, true, window.isEmpty ? nil : window)
        (change.mirror, change.securityMirror) = (mirror, securityMirror)
        change.archiveKey = try archiveKey.map(Descriptor.readAll(path:))
        try CommandError.mapping(change.validate())
        let view = try PatchSetup(session).turnOn(change, builder: builder)
        session.print(
            PatchStatus(view).json,
            or: PatchSetup.notice(view.patches)
                + "\nA check has begun. See 'martlet update patches'.")
    }
}

package struct PatchOffVerb: Verb {
    package static let examples = [Example("Turn patches off", "martlet update patches off")]
    package static var configuration: CommandConfiguration {
        entry(
            "off", "Stop building and rolling out patches.",
            more: """
                A rollout ends with the machines that are rebooting. The window still holds for \
                services with 'auto_update'.
                """)
    }
    @Option(help: windowHelp) package var window: [String] = []
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        var change = PatchChange()
        (change.isOn, change.windows) = (false, window.isEmpty ? nil : window)
        change.checks = !window.isEmpty
        try CommandError.mapping(change.validate())
        let view = try PatchSetup(session).commit(change, "turn patches off")
        session.print(
            PatchStatus(view).json,
            or: "Patches are off. Services with 'auto_update' get new images in the window "
                + "\(view.patches.windowText).")
    }
}

package struct PatchCheckVerb: Verb {
    package static let examples = [
        Example("Take a security update now", "martlet update patches check")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "check",
            "Compare the release with Debian's archive now, and build the next if it differs.",
            more: """
                It waits for the result, and exits with 1 if the job fails. The job goes on if this \
                command ends. The cluster also looks for new images of its services.
                """)
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        var change = PatchChange()
        change.checks = true
        let asked = try PatchSetup(session).commit(change, "check for updates")
        guard asked.patches.settings.on else {
            return session.print(
                PatchStatus(asked).json,
                or: "Patches are off, so only the images of services are checked.")
        }
        let view = try awaitRun(of: asked.patches.settings.generation, session)
        let status = PatchStatus(view)
        let advice = PatchPlan(view).waiting.map {
            ["To roll it out now, run 'martlet update rollout \($0.version.printable)'."]
        }
        if let failure = status.failure {
            throw .failed("the check has failed: \(failure.printable)")
        }
        session.print(status.json, or: (status.lines + (advice ?? [])).joined(separator: "\n"))
    }

    private func awaitRun(of generation: UInt64, _ session: CommandContext) throws(CommandError)
        -> ClusterView
    {
        var (shown, deadline) = ("", session.loop.now + PatchJobLimits.start)
        while true {
            let view = try session.updateCluster()
            let (patches, plan) = (view.patches, PatchPlan(view))
            if let activity = patches.job {
                let line = "on '\(patches.record.run?.machine ?? "")': \(activity)".printable
                if exchange(&shown, with: line) != line { session.note(line) }
                deadline = session.loop.now + PatchJobLimits.start
            } else if patches.record.run?.generation ?? 0 >= generation {
                return view
            } else if let obstacle = PatchStatus(view).obstacle {
                throw .failed("cannot check for patches: \(obstacle.printable)")
            } else if session.loop.now >= deadline {
                throw .failed("the check has not begun: \(plan.reasonForNoJob.printable)")
            }
            _ = session.loop.run(for: PatchJobLimits.poll) { false }
            if session.loop.isStopping { throw .failed("interrupted; the job goes on") }
        }
    }
}

package struct PatchRunVerb: Verb {
    package static let examples = [
        Example("Run the job on this member", "martlet update patches run")
    ]
    package static var configuration: CommandConfiguration {
        entry("run", "The job of martlet-patch.service.", isHidden: true)
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        if try !PatchSetup(session).start() { try PatchRunner(session)?.run() }
    }
}
