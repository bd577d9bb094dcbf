/// A value of `File=`, or of a Quadlet file's `Volume=` with a relative source:
/// `SOURCE:PATH[:OPTIONS]`. It is taken literally, without specifiers.
package struct FileOption: Equatable, Sendable {
    /// Relative to the unit file. Empty once the content is part of the unit's text.
    package private(set) var source: String
    package private(set) var target: String
    package private(set) var isReadOnly: Bool
    /// Whether it was written as a volume, which is writable by default and may be meant for data.
    package let isVolume: Bool
    package let line: Int
    private var mode: UInt16?
    private var owner: UInt32?
    private var group: UInt32?

    package init(_ value: String, isVolume: Bool = false, line: Int = 0) throws(UnitFault) {
        let parts = value.utf8.split(separator: UInt8(ascii: ":"), omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }
        guard (2...3).contains(parts.count) else {
            throw UnitFault("invalid file '\(value)': expected SOURCE:PATH[:OPTIONS]", line: line)
        }
        (source, isReadOnly) = (parts[0], !isVolume)
        (self.isVolume, self.line) = (isVolume, line)
        target = parts[1].hasSuffix("/") ? String(parts[1].dropLast()) : parts[1]
        guard FileMount.isTarget(target) else {
            throw UnitFault(
                "invalid path '\(parts[1])': expected \(FileMount.targetSyntax)", line: line)
        }
        for word in parts.dropFirst(2).flatMap({ $0.split(separator: ",") }) {
            guard set(word) else {
                throw UnitFault(
                    "invalid option '\(word)' for '\(target)': expected ro, rw, mode=OCTAL, "
                        + "uid=NUMBER or gid=NUMBER", line: line)
            }
        }
    }

    init(_ setting: UnitFile.Setting) throws(UnitFault) {
        try self.init(setting.value, isVolume: !setting.isFileOption, line: setting.line)
    }

    private mutating func set(_ word: Substring) -> Bool {
        let key = word.prefix { $0 != "=" }
        let value = word.dropFirst(key.count + 1)
        switch key {
        case "ro", "rw":
            isReadOnly = key == "ro"
            return key == word
        case "mode":
            mode = UInt16(value, radix: 8)
            return mode ?? .max <= 0o777
        case "uid":
            owner = UInt32(value)
            return owner != nil
        case "gid":
            group = UInt32(value)
            return group != nil
        // These are about SELinux, ownership and Docker Desktop's caches, which a copy does not need.
        default: return isVolume && ["z", "Z", "U", "cached", "delegated"].contains(word)
        }
    }

    /// Whether the source of a volume is a path relative to the unit file.
    package static func isRelative(volume: String) -> Bool {
        volume.utf8.first == UInt8(ascii: ".") && volume.utf8.contains(UInt8(ascii: ":"))
    }

    var notAttached: UnitFault {
        UnitFault(
            "the content of '\(source)' is not part of the unit; submit the unit file with "
                + "'martlet unit', which attaches it", line: line)
    }

    /// The mount of what was read at `source`.
    package func mount(_ files: [AttachedFile]) throws(UnitFault) -> FileMount {
        guard !isVolume || isReadOnly || files.contains(where: { $0.content != nil }) else {
            throw UnitFault(
                "'\(source)' holds no file to attach; "
                    + "for data, use a named volume such as 'data:\(target)'", line: line)
        }
        let files = files.map { file in
            AttachedFile(
                path: file.path, content: file.content,
                mode: file.content == nil ? file.mode : mode ?? file.mode, owner: owner,
                group: group)
        }
        return FileMount(target: target, files: files, isReadOnly: isReadOnly)
    }

    // MARK: Unit files

    /// The settings of a Quadlet file whose sources have yet to be read.
    package static func unattached(in file: UnitFile) throws(UnitFault) -> [FileOption] {
        var options: [FileOption] = []
        for setting in file.settings {
            let isVolume = setting.section == "Container" && setting.key == "Volume"
            guard setting.isFileOption || isVolume && isRelative(volume: setting.value) else {
                continue
            }
            let option = try FileOption(setting)
            if !option.source.isEmpty { options.append(option) }
        }
        return options
    }

    /// `text` with each option turned into a comment, and its mount appended. The lines keep their
    /// numbers, and the result needs no other file.
    package static func attach(_ mounts: [(option: FileOption, mount: FileMount)], to text: String)
        -> String
    {
        guard !mounts.isEmpty else { return text }
        let text = UnitLines.commentingOut(Set(mounts.map(\.option.line)), in: text)
        return text + (text.utf8.last == 0x0A ? "" : "\n") + mounts.map(\.mount.unitText).joined()
    }
}
