internal import Base
internal import YAML

/// Reads `martlet.registries`, and the registry options that drop-ins give to Docker, as
/// containers-registries.conf(5), containers-certs.d(5) and containers-auth.json(5).
extension Reader {
    private struct Registry {
        var host: String
        var line: Int
        var isInsecure = false
        var mirrors: [String] = []
        var login: Login?
    }

    private enum Login {
        case password(String, user: String)
        /// `docker-credential-martlet` runs it whenever podman needs the password.
        case command(String, user: String)
    }

    mutating func readRegistries(_ value: YAML?, units: [CloudConfig.Unit]) {
        var registries: [Registry] = []
        for added in dockerOptions(units)
            + limitedList(value, "registries").compactMap({ registry($0) })
        {
            guard let index = registries.firstIndex(where: { $0.host == added.host }) else {
                if registries.count < Limits.items { registries.append(added) }
                continue
            }
            registries[index].isInsecure = registries[index].isInsecure || added.isInsecure
            registries[index].mirrors += added.mirrors
            registries[index].login = added.login ?? registries[index].login
        }
        guard let line = registries.first?.line else { return }
        generate(
            "/etc/containers/registries.conf.d/50-cloud-config.conf",
            [DaemonSettings.header] + registries.flatMap(Reader.table), line: line)
        generateLogins(registries, line: line)
    }

    private mutating func generateLogins(_ registries: [Registry], line: Int) {
        var (passwords, commands) = ([JSON.Member](), [JSON.Member]())
        var helpers: [JSON.Member] = []
        for registry in registries {
            switch registry.login {
            case .password(let password, let user)?:
                let encoded = Base64.encode(Array("\(user):\(password)".utf8))
                passwords.append(.init(registry.host, .object([.init("auth", .string(encoded))])))
            case .command(let command, let user)?:
                let entry: [JSON.Member] = [
                    .init("username", .string(user)), .init("command", .string(command)),
                ]
                commands.append(.init(registry.host, .object(entry)))
                helpers.append(.init(registry.host, .string("martlet")))
            case nil: break
            }
        }
        guard !passwords.isEmpty || !commands.isEmpty else { return }
        var sections = [JSON.Member("auths", .object(passwords))]
        if !commands.isEmpty {
            sections.append(.init("credHelpers", .object(helpers)))
            generate(
                "/etc/containers/password-commands.json", [JSON.object(commands).line],
                mode: 0o600, line: line)
        }
        generate(
            Paths.rootHome + "/.config/containers/auth.json", [JSON.object(sections).line],
            mode: 0o600, line: line)
    }

    private static func table(_ registry: Registry) -> [String] {
        ["[[registry]]", "location = \"\(registry.host)\"", "insecure = \(registry.isInsecure)"]
            + registry.mirrors.flatMap { mirror in
                [
                    "[[registry.mirror]]", "location = \"\(location(mirror) ?? "")\"",
                    "insecure = \(mirror.hasPrefix("http://"))",
                ]
            }
    }

    /// `host[:port][/path]` of a URL.
    private static func location(_ url: String) -> String? {
        var rest = url.firstRange(of: "://").map { url[$0.upperBound...] } ?? url[...]
        if rest.hasSuffix("/") { rest = rest.dropLast() }
        let isValid =
            Names.endpoint(ofURL: url) != nil && Names.consists(rest, ofAlphanumericsAnd: ".:-_/")
        return isValid ? String(rest) : nil
    }

    private mutating func registry(_ item: YAML) -> Registry? {
        let values = section(
            item, "registries",
            keys: [
                "host", "insecure", "mirrors", "username", "password", "password-command",
                "ca-cert",
            ])
        guard item.isMapping,
            let host = requiredText("host", of: values, in: "registries", line: item.line)
        else { return nil }
        var registry = Registry(host: host, line: item.line)
        registry.isInsecure = flag(values["insecure"], "insecure") ?? false
        registry.mirrors = texts(values["mirrors"], "mirrors")
        guard Reader.location(host) == host, !host.contains("/"),
            registry.mirrors.allSatisfy({ Reader.location($0) != nil })
        else {
            error(item.line, "a registry is HOST[:PORT], and a mirror [http://]HOST[:PORT][/PATH]")
            return nil
        }
        registry.login = login(values, line: item.line)
        if let value = values["ca-cert"] {
            generate(
                "/etc/containers/certs.d/\(host)/ca.crt", certificates(value, "ca-cert"),
                line: value.line)
        }
        return registry
    }

    private mutating func login(_ values: [String: YAML], line: Int) -> Login? {
        let keys = ["password", "password-command"].filter { values[$0] != nil }
        guard values["username"] != nil || !keys.isEmpty else { return nil }
        if keys.count > 1 {
            error(line, "a registry has 'password' or 'password-command', not both")
        }
        let key = keys.first ?? "password"
        let user = requiredText("username", of: values, in: "registries", line: line)
        let secret = requiredText(key, of: values, in: "registries", line: line)
        guard let user, let secret else { return nil }
        return key == "password" ? .password(secret, user: user) : .command(secret, user: user)
    }

    private mutating func dockerOptions(_ units: [CloudConfig.Unit]) -> [Registry] {
        guard let docker = units.first(where: { $0.name == "docker.service" }) else { return [] }
        let lines = docker.dropIns.flatMap { $0.content.split(whereSeparator: \.isNewline) }
        let isSeparator = { (letter: Character) in
            letter.isWhitespace || "='\"\\".contains(letter)
        }
        var words: [String] = []
        for line in lines where !line.drop(while: \.isWhitespace).hasPrefix("#") {
            words += line.split(whereSeparator: isSeparator).map { String($0) }
        }
        var registries: [Registry] = []
        for (option, value) in zip(words, words.dropFirst())
        where ["--insecure-registry", "--registry-mirror"].contains(option) {
            let isMirror = option == "--registry-mirror"
            guard let location = Reader.location(value), isMirror || !location.contains("/") else {
                warning(docker.line, "'\(option)' is ignored unless it names one HOST[:PORT]")
                continue
            }
            registries.append(
                isMirror
                    ? Registry(host: "docker.io", line: docker.line, mirrors: [value])
                    : Registry(host: location, line: docker.line, isInsecure: true))
        }
        return registries
    }
}
