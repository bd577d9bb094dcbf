internal import Base

/// A file or directory whose content is part of a unit's text.
package struct AttachedFile: Equatable, Sendable {
    /// Relative to the mount's target; "" is the target itself.
    package var path: String
    /// Nil for a directory.
    package var content: [UInt8]?
    /// Only the nine permission bits count.
    package var mode: UInt16
    package var owner: UInt32?
    package var group: UInt32?

    package init(
        path: String, content: [UInt8]?, mode: UInt16, owner: UInt32? = nil, group: UInt32? = nil
    ) {
        (self.path, self.content, self.mode) = (path, content, mode)
        (self.owner, self.group) = (owner, group)
    }
}

/// A file or a directory tree that travels in a Quadlet file, and where the container sees it.
///
///     [X-Martlet]
///     File=:/etc/app:ro
///     [Container]
///     AttachedFiles=yes
///     [X-File /etc/app]
///     Directory=0755 - - ""
///     File=0644 - - "app.conf"
///     Line=|listen 80|
///
/// `Line=` is text with a line feed, `Text=` is text without one, and `Data=` is base64. A section
/// with `SecretVersion=` has none of them, because its contents are in `SecretValues`. An earlier
/// release does not start such a unit: its leader refuses `File=`, and its agent passes
/// `AttachedFiles=` to podman's generator, which refuses that.
package struct FileMount: Equatable, Sendable {
    /// An absolute path in the container.
    package var target: String
    /// Directories that are left out are created with the mode 0755.
    package var files: [AttachedFile]
    package var isReadOnly: Bool
    /// Set if the contents are in the unit's secret, and `files` has empty ones. It changes with them.
    package internal(set) var secretVersion: UInt32?

    /// The most that the sizes of one unit's mounts may add up to.
    package static let limit = Limits.attachedBytes
    static let sectionPrefix = "X-File "
    static let markerKey = "AttachedFiles"
    static let secretKey = "SecretVersion"

    package init(target: String, files: [AttachedFile], isReadOnly: Bool) {
        (self.target, self.files, self.isReadOnly) = (target, files, isReadOnly)
    }

    /// The bytes that count against `limit`.
    package var size: Int { files.reduce(0) { $0 + FileMount.size(of: $1) } }

    package static func size(of file: AttachedFile) -> Int {
        (file.content?.count ?? 0) + file.path.utf8.count + Limits.attachedEntryBytes
    }

    /// The name of the mount's copy in the unit's runtime directory.
    package var copyName: String { FileMount.copyName(of: target) }

    static func copyName(of target: String) -> String { Hex.id(Hash64.of(Array(target.utf8))) }

    /// Whether the container's user has to own the files in order to use them.
    var needsContainerOwner: Bool {
        files.allSatisfy { $0.owner == nil && $0.group == nil }
            && (!isReadOnly || files.contains { $0.mode & 0o004 == 0 })
    }

    /// Whether podman can mount something at `path`, and a unit file can name it.
    package static func isTarget(_ path: String) -> Bool {
        let bytes = Array(path.utf8)
        return bytes.first == UInt8(ascii: "/") && bytes.last != UInt8(ascii: " ")
            && isRelativePath(bytes.dropFirst())
            && !bytes.contains { $0 < 0x20 || ":\"\\".utf8.contains($0) }
    }

    package static let targetSyntax =
        "an absolute path other than '/', without '..', ':', '\"' or '\\'"

    /// Whether `path` stays below the directory that it is relative to.
    static func isRelativePath(_ path: ArraySlice<UInt8>) -> Bool {
        path.count <= Limits.attachedPath
            && path.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
                .allSatisfy { name in
                    (1...Limits.name).contains(name.count) && !name.contains(0)
                        && !name.elementsEqual(".".utf8) && !name.elementsEqual("..".utf8)
                }
    }

    /// Whole sections, to append to a unit file. Requires `isTarget(target)` to be of use; any
    /// other target gives a file that is refused.
    package var unitText: String {
        let target = FileMount.isTarget(target) ? target : TerminalText.escape("?" + target)
        var text = "\n[X-Martlet]\nFile=:\(target):\(isReadOnly ? "ro" : "rw")\n"
        text += "[Container]\n\(FileMount.markerKey)=yes\n[\(FileMount.sectionPrefix)\(target)]\n"
        for file in files {
            let ids = [file.owner, file.group].map { $0.map { "\($0)" } ?? "-" }
            text += file.content == nil ? "Directory=" : "File="
            text += "0\(String(file.mode & 0o777, radix: 8)) \(ids[0]) \(ids[1]) "
            text += UnitWords.quote(file.path) + "\n" + FileMount.settings(for: file.content ?? [])
        }
        return text
    }

    /// Text stays readable in `unit cat` and `unit diff`, unless that takes half as much again.
    private static func settings(for content: [UInt8]) -> String {
        let isText = !content.contains { $0 < 0x20 && $0 != 0x09 && $0 != 0x0A || $0 == 0x7F }
        let lines = content.split(separator: 0x0A, omittingEmptySubsequences: false)
        guard isText, String(validating: content, as: UTF8.self) != nil,
            (lines.count - 1) * "Line=||".utf8.count <= content.count / 2
                + Limits.attachedEntryBytes
        else {
            return stride(from: 0, to: content.count, by: Limits.dataLine).map {
                "Data=\(Base64.encode(Array(content[$0...].prefix(Limits.dataLine))))\n"
            }.joined()
        }
        return lines.enumerated().map { index, line in
            let (text, isLast) = (String(decoding: line, as: UTF8.self), index == lines.count - 1)
            return isLast && line.isEmpty ? "" : "\(isLast ? "Text" : "Line")=|\(text)|\n"
        }.joined()
    }
}

// MARK: Reading

extension FileMount {
    /// The mounts of a unit. No path in them leads out of its mount, or through a file.
    package static func all(in file: UnitFile) throws(UnitFault) -> [FileMount] {
        var mounts: [FileMount] = []
        for setting in file.settings where setting.isFileOption {
            let option = try FileOption(setting)
            guard option.source.isEmpty else { throw option.notAttached }
            guard !mounts.contains(where: { $0.target == option.target }) else {
                throw UnitFault("two files are mounted at '\(option.target)'", line: setting.line)
            }
            guard mounts.count < Limits.list else {
                throw UnitFault(
                    "File= can be used at most \(Limits.list) times", line: setting.line)
            }
            mounts.append(
                FileMount(target: option.target, files: [], isReadOnly: option.isReadOnly))
        }
        let sections = mounts.map { sectionPrefix + $0.target }
        for setting in file.settings where setting.isAttachment {
            guard let index = sections.firstIndex(of: setting.section) else {
                throw UnitFault(
                    "[\(setting.section)] has no File= in [X-Martlet]", line: setting.line)
            }
            guard mounts[index].add(setting) else {
                throw UnitFault(
                    "invalid \(setting.key)= in [\(setting.section)]", line: setting.line)
            }
        }
        let size = mounts.reduce(0) { $0 + $1.size }
        guard size <= limit else {
            throw UnitFault("the unit's files take \(size) bytes; the limit is \(limit >> 10) KiB")
        }
        for mount in mounts { try mount.checkTree() }
        return mounts
    }

    private mutating func add(_ setting: UnitFile.Setting) -> Bool {
        if setting.key == FileMount.secretKey {
            secretVersion = UInt32(setting.value)
            return secretVersion != nil
        }
        if setting.key == "File" || setting.key == "Directory" {
            guard let file = FileMount.entry(setting) else { return false }
            files.append(file)
            return true
        }
        guard let bytes = FileMount.content(setting), files.last?.content != nil else {
            return false
        }
        files[files.count - 1].content?.append(contentsOf: bytes)
        return true
    }

    private static func entry(_ setting: UnitFile.Setting) -> AttachedFile? {
        guard let words = UnitWords(setting.value).texts, words.count == 4,
            let mode = UInt16(words[0], radix: 8), mode <= 0o777,
            words[1...2].allSatisfy({ $0 == "-" || UInt32($0) != nil }),
            words[3].isEmpty || isRelativePath(Array(words[3].utf8)[...])
        else { return nil }
        return AttachedFile(
            path: words[3], content: setting.key == "File" ? [] : nil, mode: mode,
            owner: UInt32(words[1]), group: UInt32(words[2]))
    }

    private static func content(_ setting: UnitFile.Setting) -> [UInt8]? {
        if setting.key == "Data" { return Base64.decode(setting.value) }
        let (bytes, bar) = (setting.value.utf8, UInt8(ascii: "|"))
        guard setting.key == "Line" || setting.key == "Text", bytes.count >= 2, bytes.first == bar,
            bytes.last == bar
        else { return nil }
        return Array(bytes.dropFirst().dropLast()) + (setting.key == "Line" ? [0x0A] : [])
    }

    private func checkTree() throws(UnitFault) {
        guard !files.isEmpty else {
            throw UnitFault("[\(FileMount.sectionPrefix)\(target)] is missing or empty")
        }
        var isFile: [[UInt8]: Bool] = [:]
        for file in files
        where isFile.updateValue(file.content != nil, forKey: Array(file.path.utf8)) != nil {
            throw UnitFault("'\(target)/\(file.path)' is attached twice")
        }
        for file in files where !file.path.isEmpty {
            let path = Array(file.path.utf8)
            let ends = [0] + path.indices.filter { path[$0] == UInt8(ascii: "/") }
            guard !ends.contains(where: { isFile[Array(path[..<$0])] == true }) else {
                throw UnitFault("'\(target)/\(file.path)' is below a file")
            }
        }
    }
}

extension UnitFile.Setting {
    var isFileOption: Bool { section == "X-Martlet" && key == "File" }

    /// Whether the setting is in a section that holds attached files.
    package var isAttachment: Bool { section.utf8.starts(with: FileMount.sectionPrefix.utf8) }

    var isAttachmentMarker: Bool { section == "Container" && key == FileMount.markerKey }
}
