import Base
import Wire

// Worlds in which rights are asked for: the first client gives and takes them, the others have what
// they are given.
extension World {
    /// The operator and the probe may do everything, too.
    func nameCallers() {
        for caller in callers {
            let isRoot = caller.index == 0 || caller.index >= plan.clients
            caller.user = isRoot ? AccessModel.root : "u\(caller.index)"
        }
    }

    /// True when the client had users, roles or quotas to see to.
    func keepOrder(_ caller: Caller) -> Bool {
        guard plan.hasAccess, caller.index == 0, caller.scenarioGenerator.once(in: 6) else {
            return false
        }
        ask(.access(nextChange(&caller.scenarioGenerator)), caller)
        return true
    }

    /// First what everything else needs, then anything.
    private func nextChange(_ generator: inout SeededGenerator) -> AccessChange {
        let model = ledger.access
        let root = AccessModel.root
        guard let administrator = model.users[root] else { return .addUser(root) }
        guard administrator.roles.contains(root) else { return .give(root, root) }
        let name = "u\(generator.draw(1...max(1, plan.clients - 1)))"
        let role = generator.pick(["most", "few", "some"])
        if model.users[name] == nil { return .addUser(name) }
        if model.roles[role] == nil { return .addRole(role) }
        if !model.isEnabled, let need = need(of: name, model) { return need }
        switch generator.below(20) {
        case 0: return .disable
        case 1...4: return .enable
        case 5...9: return .permit(role, permission(&generator))
        case 10: return .withdraw(role, model.roles[role]!.first ?? permission(&generator))
        case 11...14: return .give(role, name)
        case 15: return .take(role, name)
        case 16: return generator.coin() ? .deleteUser(name) : .deleteRole(role)
        default: return .limit(quota(name, &generator))
        }
    }

    /// Before rights are asked for, most may do most.
    private func need(of name: String, _ model: AccessModel) -> AccessChange? {
        if model.roles["most"]?.isEmpty == true {
            return .permit(
                "most", Permission(space: .keys, mode: .readWrite, key: [0], rangeEnd: [0]))
        }
        return model.users[name]!.roles.isEmpty && model.roles["most"] != nil
            ? .give("most", name) : nil
    }

    private func permission(_ generator: inout SeededGenerator) -> Permission {
        let mode = generator.pick([PermissionMode.readWrite, .readWrite, .read, .write])
        let text = generator.pick(["a", "b", "dir/", "dir/1", "lock"])
        let prefix = Interval(prefix: Array(text.utf8))
        switch generator.below(8) {
        case 0...2:
            return Permission(space: .keys, mode: .readWrite, key: [0], rangeEnd: [0])
        case 3...4:
            return Permission(space: .keys, mode: mode, key: prefix.key, rangeEnd: prefix.end)
        case 5: return Permission(space: .treePaths, mode: mode, key: [0x2F], rangeEnd: [0x30])
        case 6:
            return Permission(
                space: .treePaths, mode: mode, key: Array("/a".utf8), rangeEnd: Array("/b".utf8))
        default:
            return Permission(
                space: .cluster, right: generator.pick([ClusterRight.inspect, .upkeep]))
        }
    }

    private func quota(_ user: String, _ generator: inout SeededGenerator) -> Quota {
        let isOfUser = generator.coin()
        return Quota(
            user: isOfUser ? user : "",
            prefix: isOfUser ? [] : Array(generator.pick(["a", "dir/"]).utf8),
            bytes: generator.pick([0, 100, 2_000]), keys: generator.pick([0, 0, 3, 20]))
    }

    // MARK: What nobody may see

    /// A caller was shown something by a member that had applied so many entries.
    func checkSight(_ caller: Caller, _ claims: [Claim], since entry: Int) throws(Violation) {
        guard let user = caller.user else { return }
        guard ledger.mayHave(refused: false, user, claims, since: entry) else {
            throw Violation("\(user) received data that it may not see: \(claims)")
        }
    }

    /// A caller was told that it may not see something.
    func checkBlindness(_ caller: Caller, _ claims: [Claim]) throws(Violation) {
        guard ledger.mayHave(refused: true, caller.user, claims, since: 0) else {
            throw Violation("\(caller.user ?? "nobody") may see \(claims), but was refused")
        }
    }
}
