package import Base
package import ClusterModel
package import OmahaServer

/// A change that a user has requested through the dashboard.
package enum DashboardAction: Equatable, Sendable {
    package struct RolloutOptions: Equatable, Sendable {
        /// The full bundle, then its deltas.
        package var paths: [String]
        package var allowsDowngrade: Bool
        package var ignoresWindows: Bool
    }

    case plan(RolloutOptions)
    case start(RolloutOptions)
    case control(RolloutControl)
    case addRelease(path: String, payloadVersion: String?, application: String)
    case edit(ApplicationEdit, application: String)

    /// The name of an uploaded file.
    package static func isFileName(_ name: String) -> Bool {
        (1...128).contains(name.utf8.count) && name.first != "." && name.first != "-"
            && !name.hasSuffix(".new")
            && name.allSatisfy {
                $0.isASCII && ($0.isLetter || $0.isNumber || "._-+~".contains($0))
            }
    }

    /// `files` are the uploaded ones, in `folder`.
    package init(_ name: String, _ request: JSON, files: [String], in folder: String)
        throws(Refusal)
    {
        let fields = Fields(request: request, files: files, folder: folder)
        switch name {
        case "plan": self = .plan(try fields.rollout(withDeltas: false))
        case "rollout": self = .start(try fields.rollout(withDeltas: true))
        case "pause": self = .control(.pause)
        case "resume": self = .control(.resume(skipping: []))
        case "abort": self = .control(.abort)
        case "roll-back": self = .control(.rollBack)
        case "add-release":
            let version = try fields.optional("payload-version")
            self = .addRelease(
                path: try fields.paths(withDeltas: false)[0], payloadVersion: version,
                application: try fields.application())
        default: self = .edit(try fields.edit(name), application: try fields.application())
        }
    }

    /// The verb of the equivalent command, for the timeline.
    package static func verb(of name: String) -> String {
        ["roll-back": "abort", "pause-group": "pause", "resume-group": "resume"][name] ?? name
    }
}

/// The fields of a request's body.
struct Fields {
    let request: JSON
    let files: [String]
    let folder: String

    func text(_ name: String) throws(Refusal) -> String {
        guard let text = request[name]?.text, (1...256).contains(text.utf8.count),
            !text.utf8.contains(0)
        else { throw Refusal(400, "'\(name)' must be a string of 1 to 256 bytes") }
        return text
    }

    /// A form sends an empty string for a field that was left out.
    func optional(_ name: String) throws(Refusal) -> String? {
        [nil, .string(""), .bool(false)].contains(request[name]) ? nil : try text(name)
    }

    func flag(_ name: String) throws(Refusal) -> Bool {
        if request[name] == .bool(true) { return true }
        guard try optional(name) == nil else {
            throw Refusal(409, "'\(name)' must be true or false")
        }
        return false
    }

    func application() throws(Refusal) -> String { try optional("app") ?? "martlet" }

    func paths(withDeltas: Bool) throws(Refusal) -> [String] {
        let file = try text("file")
        guard files.contains(file) else { throw Refusal(404, "no file '\(file)' was uploaded") }
        return ([file] + files.filter { withDeltas && $0.hasPrefix(file + ".from-") }).map {
            "\(folder)/\($0)"
        }
    }

    func rollout(withDeltas: Bool) throws(Refusal) -> DashboardAction.RolloutOptions {
        DashboardAction.RolloutOptions(
            paths: try paths(withDeltas: withDeltas), allowsDowngrade: try flag("allow-downgrade"),
            ignoresWindows: try flag("now"))
    }

    func edit(_ action: String) throws(Refusal) -> ApplicationEdit {
        switch action {
        case "set-channel":
            let (channel, version) = (try text("channel"), try text("version"))
            do { return try .channel(channel, version: version) } catch {
                throw Refusal(409, error.message)
            }
        case "set-group": return try group()
        case "pause-group": return .pause(group: try text("group"))
        case "resume-group": return .resume(group: try text("group"))
        default: throw Refusal(404, "there is no action '\(action)'")
        }
    }

    private func group() throws(Refusal) -> ApplicationEdit {
        let (name, channel) = (try text("group"), try optional("channel"))
        let (stages, limit) = (try optional("stages"), try optional("max-failures"))
        let percent = limit.flatMap { UInt32($0) }
        guard limit == nil || percent != nil else {
            throw Refusal(409, "'max-failures' must be a whole number from 0 to 100")
        }
        do { return try .group(name, channel: channel, stages: stages, maxFailures: percent) } catch
        {
            throw Refusal(409, error.message)
        }
    }
}
