import Base
import Client
import Daemon
import EventLoop
import OmahaServer
import Wire

/// Keeps an `OmahaDatabase` current, and writes its changes to the store.
final class StoreMirror {
    /// Nil until the store has been read once. While the store is unreachable, the last state is served.
    var database: OmahaDatabase?
    var onChange: () -> Void = {}
    private let client: Client
    private let log: Log
    private var replica: Replica?
    private var timers: [Timer] = []
    private var isWriting = false
    private var openChanges = 0
    /// When this server began to answer clients.
    private var start: UInt64?

    init(_ client: Client, _ log: Log) {
        self.client = client
        self.log = log
        replica = client.replica(OmahaKeys.all, to: SystemKeys.end(of: OmahaKeys.all)) {
            [unowned self] in
            $0.replay(reset: { database = OmahaDatabase() }, apply: { database?.apply($0, $1) })
            onChange()
        }
        timers = [
            Timer(on: client.loop) { [unowned self] _ in
                advanceStages()
                writeInstances()
            },
            Timer(on: client.loop) { [unowned self] _ in database?.expire(at: Self.time) },
        ]
        timers[0].start(every: Limits.tick)
        timers[1].start(every: Limits.expiryInterval)
    }

    static var time: UInt64 { Loop.wallClock.nanoseconds / 1_000_000_000 }

    private func advanceStages() {
        guard openChanges == 0, let database else { return }
        let time = Self.time
        let start = start ?? time
        self.start = start
        for change in database.timeOutClients(at: time, listeningSince: start)
            + database.advanceStages(at: time)
        {
            openChanges += 1
            client.transact(change.request) { [self] result in
                openChanges -= 1
                if (try? result.get())?.succeeded == true { log.notice(change.message) }
            }
        }
    }

    /// One transaction after another; `done` is called when none is left, or one has failed.
    func writeInstances(then done: @escaping () -> Void = {}) {
        guard !isWriting, let (ids, request) = database?.takeWrites(limit: Limits.batch),
            !ids.isEmpty
        else { return done() }
        isWriting = true
        client.transact(request, CallPolicy(mayRepeat: true)) { [self] result in
            isWriting = false
            guard case .failure = result else { return writeInstances(then: done) }
            database?.writeFailed(ids)
            done()
        }
    }
}
