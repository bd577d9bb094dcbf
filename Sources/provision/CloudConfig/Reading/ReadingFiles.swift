internal import YAML

/// Reads `write_files`.
extension Reader {
    mutating func files(_ value: YAML?) -> [CloudConfig.File] {
        let files = list(value, "write_files").compactMap { file($0) }
        var lines: [String: Int] = [:]
        for file in files where !file.appends {
            guard let first = lines.updateValue(file.line, forKey: file.path) else { continue }
            warning(
                file.line, "\(quoted(file.path)) is also written in line \(first); the last wins")
        }
        return files
    }

    private mutating func file(_ item: YAML) -> CloudConfig.File? {
        let values = section(
            item, "write_files",
            keys: ["path", "content", "permissions", "owner", "encoding", "append", "defer"],
            unsupported: ["source"])
        guard item.isMapping else { return nil }
        let path = requiredText("path", of: values, in: "write_files", line: item.line)
            .flatMap { self.path($0, line: values["path"]?.line ?? item.line) }
        let content = content(values["content"], encoding: values["encoding"])
        let mode = mode(values["permissions"])
        let owner = owner(values["owner"])
        let appends = flag(values["append"], "append") ?? false
        // Emptying the file would destroy data.
        guard item["source"] == nil else {
            warning(item.line, "this file is not written, because it needs an unsupported key")
            return nil
        }
        guard let path, let content else { return nil }
        return CloudConfig.File(
            path: path, content: content, mode: mode ?? 0o644, owner: owner, line: item.line,
            appends: appends)
    }

    mutating func path(_ text: String, line: Int) -> String? {
        let components = Names.components(ofPath: text).filter { $0 != "." }
        guard text.utf8.first == UInt8(ascii: "/") else {
            invalid(text, line, "the path \(quoted(text)) must start with '/'")
            return nil
        }
        guard !components.isEmpty, !text.hasSuffix("/"), text.utf8.count <= Limits.path,
            components.allSatisfy(Names.isFileName)
        else {
            error(
                line,
                "invalid path \(quoted(text)); it must name a file, without '..', control "
                    + "characters or names longer than \(Limits.fileName) bytes")
            return nil
        }
        if ["usr", "bin", "sbin", "lib", "lib64"].contains(components[0]) {
            warning(line, "\(quoted(text)) is read-only on the Martlet image; use /opt or /etc")
        }
        return "/" + components.joined(separator: "/")
    }

    private mutating func content(_ value: YAML?, encoding: YAML?) -> [UInt8]? {
        let name = text(encoding, "encoding") ?? ""
        guard let steps = Encodings.steps(of: name) else {
            error(
                encoding?.line ?? 0,
                "unknown encoding \(quoted(name)); use base64, gzip or gzip+base64")
            return nil
        }
        guard let value else { return [] }
        guard let text = value.isBinary ? scalar(value, "content") : text(value, "content") else {
            return nil
        }
        var bytes = Array(text.utf8)
        do throws(Encodings.Failure) {
            for step in (value.isBinary ? [.base64] : []) + steps {
                bytes = try Encodings.decode(bytes, step, limit: remainingBytes)
                if step == .gzip, !reserve(bytes.count, line: value.line) { return nil }
            }
            return bytes
        } catch .tooLarge {
            _ = reserve(Limits.values + 1, line: value.line)
        } catch {
            let what = name.isEmpty ? "!!binary" : name
            self.error(value.line, "the content cannot be decoded as \(quoted(what))")
        }
        return nil
    }

    /// Always octal, with or without quotes and a leading zero.
    private mutating func mode(_ value: YAML?) -> UInt32? {
        guard let value, let text = text(value, "permissions") else { return nil }
        let digits = text.hasPrefix("0o") ? text.dropFirst(2) : text[...]
        guard (3...5).contains(digits.count), digits.allSatisfy(\.isNumber),
            let mode = UInt32(digits, radix: 8), mode <= 0o7777
        else {
            error(value.line, "invalid permissions \(quoted(text)); use octal digits, as in 0644")
            return nil
        }
        if value.plain != .text, text.first != "0", mode & 0o600 == 0o400, mode & 0o022 != 0 {
            warning(value.line, "'\(text)' is read as the octal mode 0\(text), not as decimal")
        }
        return mode
    }

    private mutating func owner(_ value: YAML?) -> String? {
        guard let value, let text = text(value, "owner"), !text.isEmpty else { return nil }
        guard text != ":", text.count(where: { $0 == ":" }) <= 1,
            Names.consists(text, ofAlphanumericsAnd: ":-_.$")
        else {
            invalid(text, value.line, "invalid owner \(quoted(text)); use USER or USER:GROUP")
            return nil
        }
        return text
    }
}
