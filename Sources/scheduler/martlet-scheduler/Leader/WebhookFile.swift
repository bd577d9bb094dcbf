import Daemon

/// The copy of the webhook's URL with which a scheduler reports a lost quorum after a boot.
///
/// The store cannot provide it then: a member that has crashed serves only its last checkpoint until
/// it has a leader. The name begins with a dot, because the other files there are assignments.
struct WebhookFile {
    let directory: String

    private var path: String { directory + "/.webhook" }
    var url: String? { UnitInstaller.text(at: path) }

    /// Nil removes the file.
    func save(_ url: String?, _ log: Log) {
        do {
            guard let url else { return try SmallFile.remove(path) }
            try SmallFile.makeFolder(directory, mode: 0o700)
            try SmallFile.replace(path, Array(url.utf8), mode: 0o600)
        } catch {
            log.warning(
                "cannot update '\(path)': \(error); after a restart, this scheduler may not "
                    + "report a lost quorum")
        }
    }
}
