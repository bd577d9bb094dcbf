import Base
import Client
import ClusterModel
import EventLoop
import ImageCatalog
import Wire

/// Copies and verifies blobs from this machine's disk or from other machines.
final class BlobCopier {
    typealias Then = BlobFiles.Then<UInt64>
    private typealias Read = (UInt64, @escaping BlobFiles.Then<ImageFetchResponse>) -> Void

    private let client: Client
    private let files: BlobFiles
    private let connections: HolderConnections
    /// When each machine last failed. Such machines are asked last.
    private var failures: [String: Instant] = [:]

    /// The time for one part while another machine has the blob too, and otherwise.
    private static let shortTimeout = Instant.Span.seconds(5)
    private static let longTimeout = Instant.Span.seconds(60)
    private static let failureMemory = Instant.Span.seconds(300)

    init(_ client: Client, _ files: BlobFiles) {
        (self.client, self.files, connections) = (client, files, HolderConnections(client))
    }

    func close() { connections.close() }

    /// The result is the size of the stream.
    func copyLocal(_ blob: BlobID, to destination: BlobDisk.Destination, then: @escaping Then) {
        let read: Read = { [files] offset, then in
            files.read(blob, at: offset) {
                then($0.map { ImageFetchResponse(bytes: $0, isLast: $0.count < BlobDisk.part) })
            }
        }
        pump(files.begin(blob, limit: .max, to: destination), from: 0, read, then)
    }

    /// Tries each holder. The first of two gets a second turn with more time.
    func fetch(
        _ blob: ImageBlob, from holders: [BlobPlacement.Machine],
        to destination: BlobDisk.Destination, then: @escaping Then
    ) {
        let now = client.loop.now
        failures = failures.filter { now.since($0.value) < BlobCopier.failureMemory }
        // Members stay before workers, and equal machines share the load.
        let ordered = holders.shuffled().sorted { rank($0) < rank($1) }
        let attempts =
            (ordered.count > 1 ? ordered.map { ($0, BlobCopier.shortTimeout) } : [])
            + ordered.prefix(ImageCatalog::Limits.copies).map { ($0, BlobCopier.longTimeout) }
        attempt(blob, attempts[...], to: destination, "no machine that is online has it", then)
    }

    private func rank(_ machine: BlobPlacement.Machine) -> Int {
        (failures[machine.name] == nil ? 0 : 2) + (machine.holder.isWorker ? 1 : 0)
    }

    private func attempt(
        _ blob: ImageBlob, _ attempts: ArraySlice<(BlobPlacement.Machine, Instant.Span)>,
        to destination: BlobDisk.Destination, _ lastReason: String, _ then: @escaping Then
    ) {
        guard let (holder, limit) = attempts.first else {
            return then(.failure(.unavailable(lastReason)))
        }
        download(blob, from: holder.inventory.address, within: limit, to: destination) {
            [self] result in
            guard case .failure(let error) = result else { return then(result) }
            if case .disk = error { return then(result) }
            failures[holder.name] = client.loop.now
            let rest = attempts.dropFirst().filter { error != .damaged || $0.0 != holder }
            attempt(blob, rest[...], to: destination, "on '\(holder.name)': \(error.reason)", then)
        }
    }

    private func download(
        _ blob: ImageBlob, from text: String, within limit: Instant.Span,
        to destination: BlobDisk.Destination, then: @escaping Then
    ) {
        guard let address = try? Address(text), case .host = address else {
            return then(.failure(.unavailable("it has no address")))
        }
        let (connection, loop) = (connections.take(to: address), client.loop)
        let read: Read = { offset, then in
            connection.fetchBlob(.init(sha256: blob.sha256, offset: offset), within: limit) {
                then($0.mapError { .unavailable($0.message) })
            }
        }
        pump(files.begin(blob.sha256, limit: blob.size, to: destination), from: 0, read) {
            [connections] result in
            let close = { loop.nextTurn { connection.close() } }
            switch result {
            case .success: connections.keep(connection)
            case .failure(.damaged):
                let request = ImageFetchRequest(sha256: blob.sha256, verify: true)
                connection.fetchBlob(request, within: limit) { _ in close() }
            case .failure: close()
            }
            then(result)
        }
    }

    private func pump(
        _ number: Int, from offset: UInt64, _ read: @escaping Read, _ then: @escaping Then
    ) {
        read(offset) { [self] outcome in
            switch outcome {
            case .success(let part) where part.isLast || !part.bytes.isEmpty:
                files.append(number, part.bytes, isLast: part.isLast) { [self] result in
                    guard case .success(let size) = result, !part.isLast else {
                        return then(result)
                    }
                    pump(number, from: size, read, then)
                }
            case .success:
                files.abandon(number)
                then(.failure(.damaged))
            case .failure(let error):
                files.abandon(number)
                then(.failure(error))
            }
        }
    }
}
