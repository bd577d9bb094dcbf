import Foundation

/// Temporary directories, removed at exit: a `CommandHarness` that its own loop retains never runs `deinit`.
enum TemporaryDirectories {
    private static let root: String = {
        let root = make(in: "/tmp")
        atexit { try? FileManager.default.removeItem(atPath: TemporaryDirectories.root) }
        return root
    }()

    static func make() -> String { make(in: root) }

    private static func make(in place: String) -> String {
        var template = Array("\(place)/martlet-command-XXXXXX".utf8CString)
        return String(cString: mkdtemp(&template))
    }
}
