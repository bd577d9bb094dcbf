import Base
import Daemon
import EventLoop
import NetworkModel
import Wire

/// Passes this machine's instances to the daemons of the network and the ingress, so that they need not go through the store.
final class LocalInstancesFile {
    private var instances: [String: Instance] = [:]
    private var start: Timer?
    private var isWriting = false

    /// The file of the last process stays until the units have been found and checked again.
    private static let delay = Instant.Span.seconds(5)

    init(on loop: Loop) {
        start = Timer(on: loop) { [weak self] _ in self?.begin() }
        start?.start(after: LocalInstancesFile.delay)
    }

    func begin() {
        close()
        isWriting = true
        write()
    }

    func set(_ id: String, _ instance: Instance?) {
        instances[id] = instance
        write()
    }

    private func write() {
        let path = ContainerNetwork.localInstancesFile
        guard isWriting,
            [ContainerNetwork.configFile, IngressHost.wantedFile, IngressHost.recordsFile, path]
                .contains(where: { FileStamp(of: $0) != nil })
        else { return }
        let records = instances.sorted { $0.key < $1.key }.map {
            SavedRecord(key: SystemKeys.services + Array($0.utf8), value: $1.encoded)
        }
        do {
            try AtomicFile(path: path, temporary: path + ".new").replace(
                with: SavedRecords(records: records).encoded, .exact(0o640, user: nil, group: nil))
        } catch {
            // The reader uses the store's records if there is no file.
            try? SmallFile.remove(path)
        }
    }

    func close() { start.take()?.close() }
}
