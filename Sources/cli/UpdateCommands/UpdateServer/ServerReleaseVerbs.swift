package import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import Omaha
internal import OmahaServer
internal import Records
internal import UpdateOperations
internal import Wire

package struct AddAppVerb: Verb {
    package static let examples = [
        Example(
            "Serve Flatcar's clients",
            "martlet update-server add-app flatcar e96281a6-d1af-4bde-9a0a-97b76e56dc57")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "add-app", "Add an application for other Omaha clients.",
            more: "The application 'martlet' always exists.")
    }

    @Argument(help: "A name for --app.") package var name: String
    @Argument(help: "The 'appid' that its clients send, with or without braces.") package var id:
        String
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let application = OmahaApplication(id: Omaha.normalize(id: id), name: name)
        try CommandError.mapping(OmahaApplication.requireName(name, of: "the name"))
        try CommandError.mapping(OmahaApplication.requireName(application.id, of: "the ID"))
        let taken = try session.omahaApplications().map(\.application.name) + ["martlet"]
        let write = GuardedWrite(
            key: application.key, revision: 0, operation: .put(application.key, application.encoded)
        )
        guard !taken.contains(name), application.id != Omaha.martletID,
            try session.commit("add '\(name)'", [write])
        else {
            throw .failed("an application with that name or ID already exists")
        }
        session.print(
            Rendering.object([("result", .string("added application '\(name)'"))]),
            or: "added application '\(name)'")
    }
}

package struct AddReleaseVerb: Verb {
    package static let examples = [
        Example(
            "Add a release that is on a web server",
            "martlet update-server add-release martlet-2.update --url https://example.com/martlet/"),
        Example(
            "Add another system's payload",
            "martlet update-server add-release update.gz --app flatcar --payload-version 4000.1.0"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "add-release", "Register the file of a release or of a delta.",
            more:
                "Only its name, size and hash are stored. Without --url, copy the file to /var/lib/martlet/update-server on each machine that runs the server. A delta must have the URL of its full bundle. With --payload-version, the first file of a version is its payload, and files of other names are offered after it."
        )
    }

    @Argument(help: "The local path of the file.") package var file: String
    @Option(
        help: ArgumentHelp(
            "The URL of the directory from which clients download it.", valueName: "url")) package
        var url = ""
    @Option(
        help: ArgumentHelp(
            "The version of a file that is not a Martlet bundle.", valueName: "version")) package
        var payloadVersion: String?
    @Option(
        help: ArgumentHelp(
            "Offer such a file only to clients of this board, such as 'amd64-usr'.",
            valueName: "name")) package var board = ""
    @OptionGroup package var application: ApplicationFlag
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let package = try CommandError.mapping(
            OmahaPackage(describing: file, payloadVersion: payloadVersion, board: board, url: url))
        let edit = try CommandError.mapping(
            ApplicationEdit.release(package, isBundle: payloadVersion == nil))
        try application.change(edit, session)
    }
}

package struct SetChannelVerb: Verb {
    package static let examples = [
        Example("Release version 2", "martlet update-server set-channel stable 2")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "set-channel", "Point a channel to a version.",
            more:
                "The groups that follow it begin their rollouts. A new channel gets a group of the same name, unless there is one or another group follows it."
        )
    }

    @Argument(help: "The name of the channel.") package var channel: String
    @Argument(help: "The version of a release that was added.") package var release: String
    @OptionGroup package var application: ApplicationFlag
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let edit = try CommandError.mapping(ApplicationEdit.channel(channel, version: release))
        try application.change(edit, session)
    }
}

package struct ServerRemoveVerb: Verb {
    package enum Kind: String, CaseIterable, ExpressibleByArgument {
        case release, channel, group, app
    }

    package static let examples = [
        Example("Forget an old release and its deltas", "martlet update-server remove release 1")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "remove", "Remove a release, a channel, a group or an application that is not in use.",
            aliases: ["rm"])
    }

    @Argument(help: "What to remove.") package var kind: Kind
    @Argument(help: "Its version or name.") package var name: String
    @OptionGroup package var application: ApplicationFlag
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        switch kind {
        case .app: try removeApplication(session)
        case .release: try application.change(.remove(.release, name), session)
        case .channel: try application.change(.remove(.channel, name), session)
        case .group: try application.change(.remove(.group, name), session)
        }
    }

    private func removeApplication(_ session: CommandContext) throws(CommandError) {
        try session.commit("remove application '\(name)'") { () throws(CommandError) in
            guard
                let (found, revision) = try session.omahaApplications().first(where: {
                    $0.application.name == name
                })
            else {
                throw .failed("application '\(name)' not found")
            }
            guard found.groups.isEmpty else {
                throw .failed("cannot remove application '\(name)': remove its groups first")
            }
            return [GuardedWrite(key: found.key, revision: revision, operation: .delete(found.key))]
        }
        session.print(
            Rendering.object([("result", .string("removed application '\(name)'"))]),
            or: "removed application '\(name.printable)'")
    }
}
