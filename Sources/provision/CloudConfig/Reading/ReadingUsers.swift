internal import YAML

/// Reads `users`.
extension Reader {
    private static let userKeys = [
        "name", "gecos", "passwd", "hashed_passwd", "lock_passwd", "homedir", "no_create_home",
        "primary_group", "groups", "no_user_group", "system", "no_log_init", "shell", "uid",
        "inactive", "sudo", "ssh_authorized_keys", "ssh_import_id", "coreos_ssh_import_github",
        "coreos_ssh_import_github_users", "coreos_ssh_import_url",
    ]

    mutating func users(_ value: YAML?) -> [CloudConfig.User] {
        var users: [CloudConfig.User] = []
        for item in limitedList(value, "users") {
            // cloud-init's `default` is the image's user, who exists.
            if item.content == .scalar("default", isPlain: true) { continue }
            let named = item.isMapping ? item : YAML(.map([.init("name", item)]), line: item.line)
            guard let user = user(named) else { continue }
            if let first = users.first(where: { $0.name == user.name }) {
                error(user.line, "the user '\(user.name)' is also listed in line \(first.line)")
            } else {
                users.append(user)
            }
        }
        return users
    }

    private mutating func user(_ item: YAML) -> CloudConfig.User? {
        let values = section(
            item, "users", keys: Reader.userKeys,
            unsupported: ["selinux_user", "plain_text_passwd", "expiredate", "doas"])
        guard values["name"] != nil else {
            warning(item.line, "an item of 'users' has no 'name', so it is ignored")
            return nil
        }
        guard let text = text(values["name"], "name"),
            let name = accountName(text, line: item.line)
        else { return nil }
        var user = CloudConfig.User(name: name, line: item.line)
        user.options = creationOptions(values)
        user.home = oneLine(values["homedir"], "homedir").flatMap { path($0, line: item.line) }
        user.createsHome =
            flag(values["no_create_home"], "no_create_home") != true
            && !user.options.contains("--system")
        user.primaryGroup = oneLine(values["primary_group"], "primary_group")
            .flatMap { accountName($0, line: item.line) }
        user.groups = texts(values["groups"], "groups")
            .flatMap { $0.split { $0 == "," || $0 == " " } }
            .compactMap { accountName(String($0), line: values["groups"]?.line ?? 0) }
        user.passwordHash = passwordHash(values)
        user.sshKeys = values["ssh_authorized_keys"].flatMap { sshKeys($0) }
        user.keyURLs = keyURLs(values, line: item.line)
        readSudo(values["sudo"], of: name)
        return user
    }

    private mutating func accountName(_ text: String, line: Int) -> String? {
        if Names.isAccountName(text) { return text }
        invalid(text, line, "invalid user or group \(quoted(text)); use letters, digits and '-_.'")
        return nil
    }

    private mutating func creationOptions(_ values: [String: YAML]) -> [String] {
        var options: [String] = []
        for (key, option) in [("gecos", "--comment"), ("shell", "--shell"), ("uid", "--uid")] {
            guard let value = values[key], let text = oneLine(value, key) else { continue }
            let isValid =
                !text.contains(":") && (key != "shell" || text.first == "/")
                && (key != "uid" || UInt32(text) != nil)
            if !isValid { error(value.line, "invalid '\(key)' \(quoted(text))") }
            options.append("\(option)=\(text)")
        }
        let switches = [
            ("system", "--system"), ("no_user_group", "--no-user-group"),
            ("no_log_init", "--no-log-init"), ("inactive", "--expiredate=1970-01-02"),
        ]
        return options + switches.filter { flag(values[$0.0], $0.0) == true }.map(\.1)
    }

    private mutating func passwordHash(_ values: [String: YAML]) -> String? {
        let isLocked = flag(values["lock_passwd"], "lock_passwd") == true
        guard let value = values["passwd"] ?? values["hashed_passwd"],
            let hash = oneLine(value, "passwd")
        else { return isLocked ? "!" : nil }
        guard Names.consists(hash, ofAlphanumericsAnd: "$./=,*!+-_"),
            "$*!".contains(hash.prefix(1)) || hash.utf8.count == 13
        else {
            warning(
                value.line, "'passwd' is ignored: it must be a hash, as from 'openssl passwd -6'")
            return nil
        }
        return isLocked ? "!" + hash : hash
    }

    private mutating func keyURLs(_ values: [String: YAML], line: Int) -> [String] {
        let accounts =
            ["coreos_ssh_import_github", "coreos_ssh_import_github_users"]
            .flatMap { texts(values[$0], $0) }.map { "gh:" + $0 }
            + texts(values["ssh_import_id"], "ssh_import_id")
        var urls = texts(values["coreos_ssh_import_url"], "coreos_ssh_import_url")
        for account in accounts {
            let name = account.split(separator: ":", maxSplits: 1).last.map(String.init) ?? ""
            guard !name.isEmpty, Names.consists(name, ofAlphanumericsAnd: "-_.+") else {
                warning(line, "no keys are imported for the invalid account \(quoted(account))")
                continue
            }
            let isGitHub = account.hasPrefix("gh:")
            urls.append(
                isGitHub
                    ? "https://github.com/\(name).keys" : "https://launchpad.net/~\(name)/+sshkeys")
        }
        return urls.filter { url in
            let isValid = Reader.isWebURL(url)
            if !isValid {
                warning(line, "no keys are imported from a URL that is not http or https")
            }
            return isValid
        }
    }

    static func isWebURL(_ text: String) -> Bool {
        ["http://", "https://"].contains(where: text.hasPrefix)
            && Names.endpoint(ofURL: text) != nil && text.utf8.allSatisfy { $0 > 0x20 }
    }

    private mutating func readSudo(_ value: YAML?, of user: String) {
        guard let value, value.plain != .truth(false) else { return }
        let rules = (value.items ?? [value]).compactMap { oneLine($0, "sudo") }
        guard rules.allSatisfy({ $0.contains("=") && !$0.hasSuffix("\\") }) else {
            return error(value.line, "'sudo' must be a rule such as 'ALL=(ALL) NOPASSWD:ALL'")
        }
        // sudo skips a file whose name has a dot.
        let name = user.replacing(".", with: "+")
        generate(
            "/etc/sudoers.d/90-cloud-config-\(name)", rules.map { "\"\(user)\" \($0)" },
            mode: 0o440,
            line: value.line)
    }
}
