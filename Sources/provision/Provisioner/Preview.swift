internal import CloudConfig
package import PlatformData

/// `martlet provision plan`.
extension Provisioner {
    /// A file that an apply would change. The content of a secret is left out.
    package struct FileChange: Equatable, Sendable {
        package var path: String
        /// As in `0644 0:0`, `link to TARGET`, `directory` or `absent`.
        package var oldAttributes: String
        package var newAttributes: String
        /// Nil when either version is not readable by all users.
        package var contents: Contents?

        package struct Contents: Equatable, Sendable {
            package var old: [UInt8]
            package var new: [UInt8]
        }
    }

    /// What `apply` would do. It writes nothing.
    package func preview(_ data: SourceData, asTrial: Bool = false) -> (
        outcome: Outcome, files: [FileChange]
    ) {
        do throws(Diagnostic) {
            let text = data.text ?? Provisioner.emptyText
            guard let reading = validate(text) else { return (outcome, []) }
            if isLive { try checkPrivileges() }
            try loadState()
            isTrial = asTrial
            metadata = data.metadata?.replacing(metadata) ?? metadata
            guard let change = try prepare(text, reading, .manual) else { return (outcome, []) }
            outcome.diagnostics += change.diagnostics
            guard !change.hasErrors else { return (outcome, []) }
            outcome.changes = try summaries(of: change)
            var files: [FileChange] = []
            for entry in change.writes + change.removals { files.append(try fileChange(to: entry)) }
            return (outcome, files)
        } catch {
            outcome.diagnostics.append(error)
            return (outcome, [])
        }
    }

    private func summaries(of change: PlannedChange) throws(Diagnostic) -> [String] {
        let requests = UnitRequests(
            isLive ? change.config.units : [], changed: change.changedUnits,
            log: try records.commandLog())
        let linked = linkedUnits(in: "/etc").union(linkedUnits(in: "/run"))
        let daemons =
            isLive ? Set((change.writes + change.removals).compactMap(\.daemon)).sorted() : []
        var lines = change.accounts.map(\.summary) + change.unitsToDisable.map { "disable \($0)" }
        lines +=
            (isLive ? change.unitsToStop : []).map { "stop \($0)" } + change.writes.map(\.summary)
        lines += change.removals.map(\.removalSummary)
        lines += change.newName.map { ["hostname \($0)"] } ?? []
        lines += change.unitsToEnable.filter { !linked.contains($0.name) }.map {
            "enable \($0.name)"
        }
        lines += daemons.map { "restart \($0)" }
        return lines + requests.units.map { "\($0.command?.rawValue ?? "") \($0.name)" }
    }

    private func fileChange(to entry: Plan.Entry) throws(Diagnostic) -> FileChange {
        let present =
            try tree.entry(at: entry.path) ?? Plan.Entry(path: entry.path, content: .absent)
        let isSecret = [present, entry].contains {
            guard case .file(_, let mode) = $0.content else { return false }
            return mode & 0o004 == 0 && !$0.path.hasSuffix("/authorized_keys")
        }
        return FileChange(
            path: entry.path, oldAttributes: present.attributes, newAttributes: entry.attributes,
            contents: isSecret ? nil : .init(old: present.bytes, new: entry.bytes))
    }
}

extension Plan.Entry {
    fileprivate var attributes: String {
        switch content {
        case .file(_, let mode): "0\(String(mode, radix: 8)) \(owner.user):\(owner.group)"
        case .directory: "directory"
        case .link(let target): "link to \(target)"
        case .mask: "link to /dev/null"
        case .noMask, .absent: "absent"
        }
    }
}
