internal import CloudConfig
internal import DataSources
internal import PlatformData

/// The SSH keys that need more than the plan.
extension Provisioner {
    /// Adds the keys of a cloud-config that cannot be applied, so that an operator can log in.
    func addKeys(of text: [UInt8]) throws(Diagnostic) {
        let draft = Reading(text, variables: variables).draft
        let keys = SSHKeyPlan(draft, for: try addingFiles(of: draft, to: facts()), onlyAdding: true)
        let writes = try tree.differing(among: keys.entries)
        if writes.contains(where: { !$0.bytes.isEmpty }) { try write(writes) }
    }

    /// Installs new keys of the platform at once, whatever becomes of the user data.
    func addKeys(of new: Metadata?) {
        guard let new = new?.replacing(metadata), new.sshKeys != metadata?.sshKeys else { return }
        metadata = new
        do throws(Diagnostic) {
            try addKeys(of: Provisioner.emptyText)
        } catch {
            outcome.note([Diagnostic(.warning, error.message)])
        }
    }

    func importKeys(of config: CloudConfig) throws(Diagnostic) {
        fetchKeys(of: config.users)
        guard !importedKeys.isEmpty else { return }
        let keys = SSHKeyPlan(config, for: try addingFiles(of: config, to: facts()))
        // `write_files` takes precedence.
        let written = Set(config.files.filter { !$0.appends }.map(\.path))
        try write(tree.differing(among: keys.entries.filter { !written.contains($0.path) }))
    }

    /// A user whose keys cannot be fetched keeps those that were imported before.
    func fetchKeys(of users: [CloudConfig.User]) {
        for user in users where !user.keyURLs.isEmpty {
            do throws(Diagnostic) {
                var sources = try DataSources(root: nil, timeout: Limits.keyImport, on: loop)
                sources.report = { [self] in if $0.kind == .warning { outcome.note([$0]) } }
                var keys: [String] = []
                for url in user.keyURLs { keys += try sources.sshKeys(at: url) }
                importedKeys[user.name] = keys
            } catch {
                outcome.diagnostics.append(
                    Diagnostic(
                        .warning, line: user.line, "no SSH keys are imported: \(error.message)"))
            }
        }
    }
}
