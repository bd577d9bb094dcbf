internal import CloudConfig
internal import DataSources

/// The SSH keys that need more than the plan.
extension Provisioner {
    /// Adds the keys of a cloud-config that cannot be applied, so that an operator can log in.
    func addKeys(of text: [UInt8]) throws(Diagnostic) {
        let draft = Reading(text, variables: variables).draft
        var writes: [Plan.Entry] = []
        for entry in SSHKeyPlan(
            draft, for: try addingFiles(of: draft, to: facts()), onlyAdding: true
        ).entries {
            if try tree.differs(entry) { writes.append(entry) }
        }
        if writes.contains(where: { !$0.bytes.isEmpty }) { try write(writes) }
    }

    /// A user whose keys cannot be fetched keeps those that were imported before.
    func importKeys(of users: [CloudConfig.User]) throws(Diagnostic) {
        for user in users where !user.keyURLs.isEmpty {
            do throws(Diagnostic) {
                let sources = try DataSources(root: nil, patience: Limits.keyImport, on: loop)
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
