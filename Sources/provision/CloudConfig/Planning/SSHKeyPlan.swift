internal import Base

/// The home directories and authorized_keys files of a plan.
package struct SSHKeyPlan {
    /// Gets the top-level `ssh_authorized_keys` and the platform's keys.
    static let defaultUser = "core"
    static let file = "/.ssh/authorized_keys"

    package private(set) var entries: [Plan.Entry] = []
    private(set) var diagnostics: [Diagnostic] = []

    static func users(of config: CloudConfig, _ machine: MachineFacts) -> [String] {
        ([defaultUser] + config.users.map(\.name) + machine.formerUsers).withoutRepeats
    }

    /// With `onlyAdding`, no key is removed, unless the platform has replaced it. That is for a
    /// cloud-config that is not applied.
    package init(_ config: CloudConfig, for machine: MachineFacts, onlyAdding: Bool = false) {
        for name in SSHKeyPlan.users(of: config, machine) {
            let user = config.users.first { $0.name == name }
            guard let home = machine.accounts.home(of: name),
                let owner = machine.accounts.users[name]?.owner
            else {
                if name == SSHKeyPlan.defaultUser, config.sshKeys != nil {
                    warnAboutDefaultUser(config)
                }
                continue
            }
            let present = machine.files[home + SSHKeyPlan.file]?.bytes ?? []
            let blocks = SSHKeyPlan.blocks(of: name, user, config, machine)
            let content = blocks.reduce(present) { file, block in
                let isReplaced = block.0 == .platformKeys && !block.1.isEmpty
                let kept = onlyAdding && !isReplaced ? block.0.content(in: file) : []
                let known = Set(kept)
                return block.0.setting(kept + block.1.filter { !known.contains($0) }, in: file)
            }
            let hasKeys = content != present || blocks.contains { !$0.1.isEmpty }
            if machine.files[home] == nil, hasKeys || user?.createsHome == true {
                add(home, .directory(mode: 0o700), owner)
            }
            guard hasKeys else { continue }
            add(home + "/.ssh", .directory(mode: 0o700), owner)
            add(
                home + SSHKeyPlan.file, .file(content, mode: 0o600), owner,
                line: user?.line ?? config.sshKeysLine)
        }
    }

    /// The blocks to set. The default user keeps keys that the text is silent about, so that a
    /// change cannot lock the operator out by omission.
    private static func blocks(
        of name: String, _ user: CloudConfig.User?, _ config: CloudConfig, _ machine: MachineFacts
    ) -> [(ManagedBlock, [String])] {
        let isDefault = name == defaultUser
        let lists = [isDefault ? config.sshKeys : [], user?.sshKeys].compactMap { $0 }
        let imported = user?.keyURLs.isEmpty ?? true ? [] : machine.importedKeys[name]
        let all: [(ManagedBlock, [String]?)] = [
            (.keys, lists.isEmpty ? nil : lists.flatMap { $0 }), (.importedKeys, imported),
            (.platformKeys, isDefault ? machine.platformKeys : nil),
        ]
        return all.compactMap { block, keys in keys.map { (block, $0) } }
    }

    private mutating func add(
        _ path: String, _ content: Plan.Entry.Content, _ owner: Accounts.Owner, line: Int = 0
    ) {
        entries.append(Plan.Entry(path: path, content: content, owner: owner, line: line).permanent)
    }

    private mutating func warnAboutDefaultUser(_ config: CloudConfig) {
        let message =
            "'ssh_authorized_keys' is ignored: this machine has no user 'core'. Add it to 'users'"
        diagnostics.append(Diagnostic(.warning, line: config.sshKeysLine, message))
    }
}
