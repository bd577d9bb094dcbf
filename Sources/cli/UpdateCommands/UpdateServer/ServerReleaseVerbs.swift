package import ArgumentParser
internal import Base
internal import ClusterQueries
package import CommandBase
internal import Omaha
internal import OmahaServer
internal import Records
internal import ReleaseBundle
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
        try OmahaApplication.requireName(name, of: "the name")
        try OmahaApplication.requireName(application.id, of: "the ID")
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
                "Only its name, size and hash are stored. Without --url, copy the file to /var/lib/martlet/update-server on each machine that runs the server. A delta must have the URL of its full bundle."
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
        guard url.isEmpty || url.hasPrefix("http://") || url.hasPrefix("https://") else {
            throw .usage("--url must be an http or https URL")
        }
        let package = try describeFile()
        try application.change(session) { application throws(CommandError) in
            application.packages.removeAll {
                ($0.version, $0.baseVersion, $0.board) == (
                    package.version, package.baseVersion, package.board
                )
            }
            if let other = application.packages.first(where: {
                $0.name == package.name && $0.url == package.url
            }) {
                throw .failed(
                    "'\(package.name)' is already the file of version \(other.version). Rename it, or use another --url"
                )
            }
            application.packages.append(package)
            return "added "
                + (package.baseVersion.isEmpty
                    ? "" : "the delta from version \(package.baseVersion) to ")
                + "version \(package.version)"
                + (url.isEmpty
                    ? "; the server reads it from /var/lib/martlet/update-server/\(package.name)"
                    : "")
        }
    }

    private func describeFile() throws(CommandError) -> OmahaPackage {
        let name = String(file.split(separator: "/").last ?? "")
        var package = OmahaPackage(
            version: payloadVersion ?? "", board: board, name: name,
            url: url.isEmpty || url.hasSuffix("/") ? url : url + "/")
        if payloadVersion == nil {
            let manifest = try BundleFile(file, depth: .stored).header.manifest
            (package.version, package.baseVersion, package.board) = (
                manifest.version, manifest.baseVersion ?? "", manifest.architecture
            )
        }
        try OmahaApplication.requireName(package.version, of: "the version")
        try OmahaApplication.requireName(name, of: "the file's name")
        let hash = SHA256()
        try BundleFile.forEachBlock(of: file) { block in
            hash.update(block)
            package.size += UInt64(block.count)
            return true
        }
        guard package.size > 0 else { throw .failed("'\(file)' is empty") }
        package.sha256 = hash.finish()
        return package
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
        try OmahaApplication.requireName(channel, of: "the channel's name")
        try application.change(session) { application throws(CommandError) in
            try application.requireRelease(release)
            var added = ""
            if !application.channels.contains(where: { $0.name == channel }),
                !application.groups.contains(where: { $0.name == channel || $0.channel == channel })
            {
                application.groups.append(OmahaGroup(following: channel, name: channel))
                added = "; added the group '\(channel)', which follows it"
            }
            application.channels.removeAll { $0.name == channel }
            application.channels.append(OmahaChannel(name: channel, version: release))
            return "channel '\(channel)' is at version \(release)\(added)"
        }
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
            "remove", "Remove a release, a channel, a group or an application that is not in use.")
    }

    @Argument(help: "What to remove.") package var kind: Kind
    @Argument(help: "Its version or name.") package var name: String
    @OptionGroup package var application: ApplicationFlag
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard kind != .app else { return try removeApplication(session) }
        try application.change(session) { application throws(CommandError) in
            if let user = user(in: application) {
                throw .failed("cannot remove \(kind) '\(name)': \(user) uses it")
            }
            let before = application
            if kind == .release { application.packages.removeAll { $0.version == name } }
            if kind == .channel { application.channels.removeAll { $0.name == name } }
            if kind == .group { application.groups.removeAll { $0.name == name } }
            guard application != before else { throw .failed("\(kind) '\(name)' not found") }
            return "removed \(kind) '\(name)'"
        }
    }

    private func user(in application: OmahaApplication) -> String? {
        let channel = application.channels.first { kind == .release && $0.version == name }
        let group = application.groups.first {
            kind == .release ? $0.pin == name : kind == .channel && $0.channel == name
        }
        return channel.map { "channel '\($0.name)'" } ?? group.map { "group '\($0.name)'" }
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
