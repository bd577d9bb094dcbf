package import Wire

/// Decides which local edits of a relative mount go into its volume.
///
/// It compares three states of each path: the workstation's now, the workstation's at the last
/// deployment, and the volume's. What has not been edited is never sent, however old it is.
package struct MountMerge: Equatable, Sendable {
    /// What happens to the volume's version of a disputed file.
    package enum Choice: String, CaseIterable, Sendable {
        case keep
        case replace
    }

    package struct Edit: Equatable, Sendable {
        package let local: MountEntry
        fileprivate let sent: MountEntry
        package fileprivate(set) var present: MountEntry
        /// It may be the journal of a database that the service has changed, or of one that runs here.
        fileprivate var mayBeJournal = false

        /// A database may hold its writes in another file for as long as it has this one open.
        fileprivate var isConflict: Bool {
            mayBeJournal || present.content != sent.content || present.isOpen && present.isBinary
                || present.exists && local.exists && present.isDirectory != local.isDirectory
        }

        /// The volume may have the last copy of a file that the workstation lacks.
        fileprivate var isDisputed: Bool { isConflict || !local.exists }
        fileprivate var isBinary: Bool { local.isBinary || sent.isBinary || present.isBinary }
    }

    /// In the order of their paths.
    package private(set) var edits: [Edit]
    /// The volume has no record of a deployment: it began empty, or was imported.
    private let isFirst: Bool
    /// The binary files whose names begin those of edited ones, as "a.db" does "a.db-wal".
    private var databases: [MountEntry] = []

    package init(local: [MountEntry], sent: [MountEntry]) {
        let index = { (entries: [MountEntry]) in Dictionary(entries.map { ($0.path, $0) }) { $1 } }
        let (new, old) = (index(local), index(sent))
        isFirst = sent.isEmpty
        edits = Set((local + sent).map(\.path)).sorted().compactMap { path in
            let missing = MountEntry(path: path)
            let edit = Edit(
                local: new[path] ?? missing, sent: old[path] ?? missing, present: missing)
            return edit.local.matches(edit.sent) ? nil : edit
        }
        let starts = edits.filter(\.local.isBinary).flatMap { MountMerge.starts(of: $0.local.path) }
        databases = Set(starts).sorted().compactMap { old[$0] }.filter(\.isBinary)
    }

    private static func starts(of path: String) -> [String] {
        path.indices.filter { "-._".contains(path[$0]) }.map { String(path[..<$0]) }
    }

    /// The entries whose state in the volume `compare` needs.
    package var inquiries: [MountEntry] { edits.map(\.local) + databases }

    /// Takes the volume's entry for each of `inquiries`, and drops the edits that it has already.
    package mutating func compare(with present: [MountEntry]) {
        let live = Set(
            zip(databases, present.dropFirst(edits.count))
                .filter { $0.content != $1.content || $1.isOpen }.map { $0.0.path })
        edits = zip(edits, present).compactMap { edit, entry in
            var edit = edit
            edit.present = entry
            edit.mayBeJournal =
                edit.local.isOpen
                || edit.local.isBinary && !live.isDisjoint(with: MountMerge.starts(of: entry.path))
            return entry.matches(edit.local) ? nil : edit
        }
    }

    /// The edits of text files that the service has left alone.
    package var textEdits: [Edit] {
        edits.filter { !$0.isDisputed && $0.sent.isFile && !$0.isBinary }
    }

    /// The paths that both sides have changed.
    package var conflicts: [String] { edits.filter(\.isConflict).map(\.local.path) }

    /// The other paths that are gone from the workstation.
    package var deletions: [String] {
        edits.filter { $0.isDisputed && !$0.isConflict }.map(\.local.path)
    }

    /// False if the service has written a binary file that is in conflict. A mixture of two versions
    /// of a database is neither.
    package var mayReplace: Bool {
        !edits.contains { $0.mayBeJournal || $0.isConflict && $0.present.isBinary }
    }

    /// Nil if the operator has to choose.
    package var obviousChoice: Choice? {
        !edits.contains(where: \.isDisputed) || isFirst && !mayReplace ? .keep : nil
    }

    /// After a conflict over a binary file, new and binary files may be parts of the same database, so
    /// only edits of text are still made.
    package func accepted(_ choice: Choice) -> [Edit] {
        if choice == .replace, mayReplace { return edits }
        let isDatabase = edits.contains { $0.isConflict && $0.isBinary }
        return isDatabase ? textEdits : edits.filter { !$0.isDisputed }
    }
}

extension MountEntry {
    package static let directory = "directory"
    package static let special = "special"
    package static let linkPrefix = "link:"

    package var exists: Bool { !content.isEmpty }
    package var isDirectory: Bool { content == MountEntry.directory }
    package var isFile: Bool {
        exists && !isDirectory && content != MountEntry.special && linkTarget == nil
    }

    package var linkTarget: String? {
        let prefix = MountEntry.linkPrefix.utf8
        guard content.utf8.starts(with: prefix) else { return nil }
        return String(decoding: content.utf8.dropFirst(prefix.count), as: UTF8.self)
    }

    /// Of the mode only a file's executable bit counts, since the rest follows the umask.
    fileprivate func matches(_ other: MountEntry) -> Bool {
        content == other.content && (!isFile || (mode ^ other.mode) & 0o100 == 0)
    }
}
