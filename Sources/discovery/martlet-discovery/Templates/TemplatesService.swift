import Client
import Daemon
import DaemonMain
import TemplateFiles

/// Keeps the files that a folder of templates describes up to date.
///
/// It is a process of its own because it writes other programs' configuration and reloads them, which
/// the process that serves HTTP and DNS must not be able to do.
final class TemplatesService: Service {
    private let folder: String
    private let context: DaemonContext
    private let client: Client
    private var updaters: [FileUpdater] = []

    init(_ options: Options, folder: String, _ context: DaemonContext) throws {
        self.folder = folder
        self.context = context
        client = context.connect(options.store, keyring: try context.keyring(options.store))
        context.onReload = { [weak self] in self?.load() }
        load()
    }

    /// An error in one file is logged, and the others are loaded.
    private func load() {
        for keeper in updaters { keeper.close() }
        let (orders, mistakes) = TemplateResource.all(in: folder)
        for mistake in mistakes { context.log.warning(mistake) }
        updaters = orders.map { FileUpdater(client, $0, context.log) }
        let status =
            "managing \(updaters.count) file\(updaters.count == 1 ? "" : "s") from '\(folder)'"
        context.log.info(status)
        context.ready(status)
    }

    func stop(then done: @escaping () -> Void) {
        for keeper in updaters { keeper.close() }
        done()
    }
}
