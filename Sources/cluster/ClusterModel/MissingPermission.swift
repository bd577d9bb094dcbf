/// A refusal of one of Martlet's own keys, in the words of its commands.
package struct MissingPermission: Equatable, Sendable {
    /// Such as "permission denied: user 'ci' may not read the timeline".
    package let message: String
    /// The arguments of `martlet role grant ROLE` that would allow it; nil if only `root` has it.
    package let grant: String?

    /// By the first part of a key. The keys of the first kind continue with a namespace.
    private static let ofProjects = [
        "units": "the units", "reports": "the units", "verdicts": "the units", "jobs": "the jobs",
        "rollouts": "the rolling updates", "projects": "the deployments", "history": "the history",
        "history-units": "the history", "volumes": "the volumes", "secrets": "the secrets",
        "images": "the images",
    ]
    private static let ofCluster = [
        "events": "the timeline", "services": "the services", "nodes": "the services",
        "network": "the network and its domains", "machines": "the machines",
        "marks": "the machines", "work": "the units of all projects", "health": "the problems",
        "updates": "the updates", "reboots": "the reboots",
        "provision": "the machines' configuration",
        "pushed": "the images", "tokens": "the join tokens", "trust": "the certificates",
    ]

    /// Nil unless the store's message is about a system key that is known here.
    package init?(_ refusal: String) {
        let halves = refusal.split(separator: " the cluster record", maxSplits: 1)
        let key = halves.last?.drop { $0 != "'" }.dropFirst().prefix { !"*'".contains($0) } ?? ""
        let parts = key.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
        guard halves.count == 2, parts.count > 1 else { return nil }
        let isRead = halves[0].hasSuffix(" read")
        let start = halves[0].split(separator: " ").dropLast().joined(separator: " ")
        guard
            let (action, grant) = parts[0] == "calls"
                ? MissingPermission.call(Array(parts[1...]))
                : MissingPermission.records(parts, isRead: isRead)
        else { return nil }
        (message, self.grant) = ("\(start) \(action)", grant)
    }

    private static func namespace(of part: String) -> String? {
        part.contains(":") ? String(part.prefix { $0 != ":" }) : nil
    }

    private static func call(_ parts: [String]) -> (String, String?)? {
        let project = parts.dropFirst().first.flatMap(namespace)
        let units = project.map { "the units of '\($0)'" } ?? "units outside a project"
        let grant = project.map { "--units-of \($0)" } ?? "--machine-access \(parts[0])"
        switch parts[0] {
        case "shell": return ("run commands on the machines", "--machine-access shell")
        case "journal": return ("read the logs of \(units)", grant)
        case "exec": return ("run commands in \(units)", grant)
        case "project": return ("manage \(units)", grant)
        default: return nil
        }
    }

    private static func records(_ parts: [String], isRead: Bool) -> (String, String?)? {
        let verb = isRead ? "read" : "write"
        let isImage = parts[0] == "pushed" && parts[1] == "names" && parts.count > 3
        let project = isImage ? (parts[2].isEmpty ? nil : parts[2]) : namespace(of: parts[1])
        if let project, let subject = isImage ? "the images" : ofProjects[parts[0]] {
            return ("\(verb) \(subject) of '\(project)'", "--units-of \(project)")
        }
        let scope = parts[1].isEmpty ? " of all projects" : " outside a project"
        guard let subject = ofProjects[parts[0]].map({ $0 + scope }) ?? ofCluster[parts[0]] else {
            return nil
        }
        let isState = isRead && !["secrets", "tokens", "trust", "history-units"].contains(parts[0])
        return ("\(verb) \(subject)", isState ? "read --cluster-state" : nil)
    }

    /// The refusal and what to do about it.
    package var sentences: String {
        message + (message.hasSuffix(" of all projects") ? "; --namespace names one. " : ". ")
            + (grant.map { "Root allows that with 'martlet role grant ROLE \($0)'" }
                ?? "That takes the role 'root'")
            + (grant == "--machine-access shell" ? ", which makes the role root there" : "")
    }

    /// The same for a user who has the roles of `projects`. A checkout's folder often has another name
    /// than its project, and then a grant is not the remedy.
    package func sentences(forDeployerOf projects: [String]) -> String {
        guard let grant, grant.hasPrefix("--units-of "), let own = projects.first,
            !projects.contains(where: { grant == "--units-of \($0)" })
        else { return sentences }
        let names = projects.map { "'\($0)'" }.joined(separator: ", ")
        return "\(message). This user has \(names): add '--namespace \(own)', or 'name: \(own)' to "
            + "the Compose file. Root allows more with 'martlet role grant ROLE \(grant)'"
    }
}
