internal import CommandBase
internal import Daemon
internal import ReleaseBundle

/// Notes on local images that save work, in ~/.cache/martlet/images. Any of them may be lost.
struct WorkstationCache {
    /// The folders from the user's cache downwards.
    private let folders: [String]

    private static let noteBytes = 1_024

    init(_ session: CommandContext) {
        let top =
            session.variable("XDG_CACHE_HOME") ?? session.variable("HOME").map { $0 + "/.cache" }
        folders = top.map { [$0, $0 + "/martlet", $0 + "/martlet/images"] } ?? []
    }

    func note(on subject: String) -> String? {
        path(subject).flatMap { try? SmallFile.read($0, limit: WorkstationCache.noteBytes) }
            .map { String(decoding: $0, as: UTF8.self) }
    }

    func keep(_ note: String, on subject: String) {
        guard let path = path(subject) else { return }
        for folder in folders { try? Descriptor.makeFolder(folder) }
        try? Descriptor.replace(path, Array(note.utf8), mode: 0o600)
    }

    private func path(_ subject: String) -> String? {
        folders.last.map { "\($0)/\(SHA256.of(Array(subject.utf8)))" }
    }
}
