import Client
import Daemon
import EventLoop
import Glibc
import TemplateFiles
import Units

/// The life of a process that keeps files of this machine up to date, and serves nobody.
///
/// Why a process of its own: it must write where programs have their settings, and tell them; whoever
/// answers strangers on the loopback must not.
final class TemplatesLife {
    private let options: Options
    private let folder: String
    private let log: Log
    private let notify = Notify()
    private let loop = Loop()
    private let client: Client
    private var book: AddressBook?
    private var keepers: [Keeper] = []
    private var watchdog: Watchdog?
    private var stopOrder: StopOrder?
    private var readAgain: Signals?

    init(_ options: Options, folder: String) {
        self.options = options
        self.folder = folder
        log = Log(program: "martlet-discovery", level: options.logLevel)
        client = Client(
            on: loop, options.store, software: "martlet-discovery/\(Options.version)")
    }

    func run() -> Int32 {
        do throws(LoopFailure) {
            stopOrder = try StopOrder(on: loop) { [weak self] in self?.stop() }
            readAgain = try Signals(on: loop, SIGHUP) { [weak self] in self?.reload() }
        } catch {
            log.error(error.description)
            return 1
        }
        watchdog = Watchdog(on: loop, notify)
        book = client.keepAddressBook { [log] in log.warning($0) }
        open()
        loop.run()
        return 0
    }

    /// What is wrong with one file is said, and the others are kept.
    private func open() {
        let (orders, mistakes) = Order.all(in: folder)
        for mistake in mistakes { log.warning(mistake) }
        keepers = orders.map { Keeper(client, $0, log) }
        let words = "keeps \(keepers.count) file\(keepers.count == 1 ? "" : "s") of '\(folder)'"
        log.info(words)
        notify.ready(words)
    }

    private func reload() {
        notify.reloading(at: loop.now)
        for keeper in keepers { keeper.close() }
        open()
    }

    private func stop() {
        notify.stopping("stopping")
        log.info("stopping")
        for keeper in keepers { keeper.close() }
        book?.close()
        client.close()
        loop.stop()
    }
}
