internal import Base

/// Attached files whose contents are in the unit's secret. The unit still has their names and modes.
extension FileMount {
    /// The contents of its files in their order, each after its length in four bytes.
    package var packed: [UInt8] {
        files.compactMap(\.content).flatMap { content in
            (0..<4).map { UInt8(truncatingIfNeeded: content.count >> (8 * $0)) } + content
        }
    }

    static func unpack(_ packed: [UInt8]) -> [[UInt8]]? {
        var (rest, contents) = (packed[...], [[UInt8]]())
        while !rest.isEmpty {
            let length = rest.prefix(4).reversed().reduce(0) { $0 << 8 | Int($1) }
            guard rest.count >= 4 + length else { return nil }
            contents.append(Array(rest.dropFirst(4).prefix(length)))
            rest = rest.dropFirst(4 + length)
        }
        return contents
    }

    /// With the contents that it has in the secret, if any.
    package func revealed(by secret: SecretValues) throws(UnitFault) -> FileMount {
        guard secretVersion != nil else { return self }
        let places = files.indices.filter { files[$0].content != nil }
        guard let contents = secret.files(at: target).flatMap({ FileMount.unpack($0.packed) }),
            contents.count == places.count
        else { throw UnitFault("the unit's secret does not have the files of '\(target)'") }
        var mount = self
        mount.secretVersion = nil
        for (place, content) in zip(places, contents) { mount.files[place].content = content }
        return mount
    }

    /// The unit's text without the contents of the mounts that `secret` has.
    package static func conceal(in text: String, by secret: SecretValues) -> String {
        var lines: [String?] = text.utf8.split(separator: 0x0A, omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }
        let sections = Dictionary(grouping: UnitFile(text).settings.filter(\.isAttachment)) {
            String($0.section.dropFirst(sectionPrefix.count))
        }
        for (target, settings) in sections {
            guard let version = secret.files(at: target)?.version else { continue }
            let isEntry = { (setting: UnitFile.Setting) in
                ["File", "Directory"].contains(setting.key)
            }
            for setting in settings where !isEntry(setting) { lines[setting.line - 1] = nil }
            guard let first = settings.first(where: isEntry) else { continue }
            lines[first.line - 1] = "\(secretKey)=\(version)\n\(first.key)=\(first.value)"
        }
        return lines.compactMap { $0 }.joined(separator: "\n")
    }
}

extension UnitFile.Setting {
    /// Whether it says that the contents of its section's files are in the unit's secret.
    package var isSecretFile: Bool { key == FileMount.secretKey && isAttachment }
}
