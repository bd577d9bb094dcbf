internal import Base
internal import UnitFiles
internal import YAML

/// Learns the secrets in the kinds of files that Martlet handles.
extension Redactor {
    /// A secret or a file that a cloud-config writes: all of it, and the values in it if it is JSON,
    /// a cloud-config, a URL or a list of settings.
    package mutating func learn(document bytes: [UInt8]) {
        let text = String(decoding: bytes, as: UTF8.self)
        if text.hasPrefix("#cloud-config") { return learn(cloudConfig: bytes) }
        learn(bytes)
        learn(value: text[...])
        if let json = try? JSON(parsing: bytes) { return learn(json) }
        if case let secret = SecretValues(parsing: bytes),
            secret.variables.contains(where: { $0.version > 0 }) || !secret.fileContents.isEmpty
        {
            for content in secret.fileContents { learn(attachedFile: content) }
            for value in secret.values.values.map({ String(decoding: $0, as: UTF8.self) }).sorted()
            {
                learnParts(ofURL: value[...])
                learn(value: value[...])
            }
            return
        }
        for line in text.split(whereSeparator: \.isNewline) {
            learnParts(ofURL: line)
            guard let split = line.firstIndex(where: { $0 == "=" || $0 == ":" }) else { continue }
            let value = line[split...].dropFirst().unquoted
            if value.utf8.count >= Limits.shortestPart || line[..<split].isSecretName {
                learn(value: value)
            }
        }
    }

    /// The values of `Environment=` and credentials, and those that command lines set or name as secret.
    package mutating func learn(unitFile text: String) {
        let file = UnitFile(text)
        for attached in ((try? FileMount.all(in: file)) ?? []).flatMap(\.files) {
            learn(attachedFile: attached.content ?? [])
        }
        for setting in file.settings where !setting.isAttachment {
            if setting.key.hasPrefix("SetCredential") {
                learn(value: setting.value.drop { $0 != ":" }.dropFirst())
            }
            let words = UnitWords(setting.value).all.map { $0.text ?? $0.spelling }
            for (previous, word) in zip([""] + words, words) {
                learnParts(ofURL: word[...])
                if previous.hasPrefix("-"), previous.isSecretName, !previous.contains("=") {
                    learn(word)
                }
                let assignment = word.trimmingPrefix("--env=")
                guard let split = assignment.firstIndex(of: "=") else { continue }
                if setting.key == "Environment" || ["-e", "--env"].contains(previous)
                    || word.hasPrefix("--env=") || assignment[..<split].isSecretName
                {
                    learn(value: assignment[split...].dropFirst())
                }
            }
        }
    }

    /// Most of a configuration file is not secret, so only URLs and settings named as secret count.
    private mutating func learn(attachedFile bytes: [UInt8]) {
        for line in String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isNewline) {
            learnParts(ofURL: line)
            guard let split = line.firstIndex(where: { $0 == "=" || $0 == ":" }) else { continue }
            if line[..<split].isSecretName { learn(value: line[split...].dropFirst()) }
        }
    }

    package mutating func learn(environmentFile text: String) {
        for line in text.split(whereSeparator: \.isNewline) where !line.hasPrefix("#") {
            learn(value: line.split(separator: "=", maxSplits: 1).dropFirst().first ?? line)
        }
    }

    /// The values of a daemon's config file that `VisibleSettings` withholds.
    package mutating func learn(configFile text: String) {
        for (key, value) in VisibleSettings.entries(ofConfig: text) {
            learnParts(ofURL: value)
            if !VisibleSettings.daemonOptions.contains(String(key)) { learn(value: value) }
        }
    }

    /// One that is not YAML is a script, or has an error: every line of it is secret.
    package mutating func learn(cloudConfig bytes: [UInt8]) {
        guard let documents = try? YAML.documents(bytes, allowsBinary: true, onDuplicate: { _ in }),
            documents.allSatisfy({ $0.entries != nil })
        else { return learn(document: [0x0A] + bytes) }
        for document in documents { learn(document, at: []) }
    }

    /// The keys of a cloud-config below which everything is secret.
    private static let secretSections: Set = [
        "content", "runcmd", "bootcmd", "chpasswd", "ssh_keys", "ca-key", "auth", "discovery",
    ]

    private mutating func learn(_ node: YAML, at path: [String]) {
        switch node.content {
        case .list(let items): for item in items { learn(item, at: path) }
        case .map(let entries): for entry in entries { learn(entry.value, at: path + [entry.key]) }
        case .scalar(let text, _) where path.last == "content" && path.contains("units"):
            learn(unitFile: text)
        case .scalar(let text, _):
            learnParts(ofURL: text[...])
            guard path.contains(where: { Redactor.secretSections.contains($0) || $0.isSecretName })
            else { return }
            learn(document: Array(text.utf8))
            if let decoded = Base64.decode(text.filter { !$0.isWhitespace }) {
                learn(document: decoded)
            }
        }
    }

    private mutating func learn(_ json: JSON) {
        if let text = json.text { learn(value: text[...]) }
        for part in json.items ?? json.members?.map(\.value) ?? [] { learn(part) }
    }

    private mutating func learn(value: Substring) {
        learn(value.unquoted)
        learnParts(ofURL: value.unquoted)
        if value.unquoted.hasPrefix("martlet1.") { learn(value.split(separator: ".").last ?? "") }
    }

    /// Its password, a long path and the values of its query, which a message may quote alone.
    private mutating func learnParts(ofURL text: Substring) {
        guard let rest = text.split(separator: "://", maxSplits: 1).dropFirst().first else {
            return
        }
        let url = rest.prefix { !$0.isWhitespace }.unquoted
        let user = url.lastIndex(of: "@").map { url[..<$0].split(separator: ":", maxSplits: 1) }
        let query = url.drop { $0 != "?" }.dropFirst().split(separator: "&")
        let values = query.compactMap { $0.split(separator: "=", maxSplits: 1).last }
        for part in (user ?? []).suffix(1) + values {
            learn(part)
            let decoded = try? Escape.decode(Array(part.utf8)[...], plusIsBlank: false)
            learn(Array(decoded ?? []))
        }
        let path = url.drop { $0 != "/" }.dropFirst().prefix { $0 != "?" }
        if path.utf8.count >= Limits.telltalePrefix { learn(path) }
    }
}

extension StringProtocol {
    fileprivate var isSecretName: Bool { SecretVariable.isSecret(name: self) }
}

extension Substring {
    /// Without the blanks and quotes around it.
    var unquoted: Substring {
        let isOuter = { (character: Character) in
            character.isWhitespace || "\"'".contains(character)
        }
        let rest = drop(while: isOuter)
        return rest.lastIndex { !isOuter($0) }.map { rest[...$0] } ?? ""
    }
}
