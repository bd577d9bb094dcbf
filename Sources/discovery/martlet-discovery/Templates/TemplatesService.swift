import Client
import Daemon
import DaemonMain
import DiscoveryConfig
import EventLoop
import TemplateFiles

/// Keeps the files that a folder of templates describes up to date.
///
/// It is a process of its own because it writes other programs' configuration and reloads them, which
/// the process that serves HTTP and DNS must not be able to do.
final class TemplatesService: Service {
    private let folder: String
    private let context: DaemonContext
    private let client: Client
    private let lookups: Worker<Void>
    private var updaters: [FileUpdater] = []

    init(_ options: Options, folder: String, _ context: DaemonContext) throws {
        self.folder = folder
        self.context = context
        client = context.connect(options.store, keyring: try context.keyring(options.store))
        lookups = Worker(on: context.loop, name: "lookups") {}
        context.onReload = { [weak self] in self?.load() }
        load()
    }

    /// An error in one file is logged, and the others are loaded.
    private func load() {
        for keeper in updaters { keeper.close() }
        let directory = ResourceDirectory(folder)
        for warning in directory.warnings { context.log.warning(warning) }
        updaters = directory.resources.map {
            FileUpdater(client, $0, lookups: lookups, context.log)
        }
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
