import Base
import Client
import EventLoop
import UpdateEngine
import Wire

/// Fetches a bundle from other machines. When one fails, the next continues where it stopped.
final class PeerDownload {
    private let candidate: Candidate
    private let client: Client
    private let thread: TransferThread
    private let done: TransferThread.Completion
    private var peers: ArraySlice<Address>
    private var connection: MachineConnection?

    init(
        _ candidate: Candidate, from peers: [String], _ client: Client, _ thread: TransferThread,
        then done: @escaping TransferThread.Completion
    ) {
        self.candidate = candidate
        self.peers = peers.compactMap { try? Address($0) }.prefix(Limits.peerAttempts)
        self.client = client
        self.thread = thread
        self.done = done
    }

    func start() { tryNextPeer(after: "the machines that have it have no certificate") }

    private func tryNextPeer(after reason: String) {
        connection?.close()
        guard let address = peers.popFirst() else { return end(.unavailable(reason)) }
        connection = client.machine(at: address)
        append(nil)
    }

    private func append(_ bytes: [UInt8]?) {
        let hasBegun = bytes != nil
        thread.append(bytes, to: candidate) { [self] result in
            switch result {
            case .success(let offset?): fetch(from: offset)
            case .success(nil): end(.done)
            case .failure(let error) where hasBegun && error.isDamagedBundle:
                tryNextPeer(after: "\(connection!.address): \(error)")
            case .failure(let error): end(.failed(error.description))
            }
        }
    }

    private func fetch(from offset: Int) {
        let request = UpdateFetchRequest(
            version: candidate.version, baseVersion: candidate.baseVersion, offset: UInt64(offset))
        let began = client.loop.now
        connection!.fetch(request, within: Limits.peerTimeout) { [self] result in
            switch result {
            case .failure(let failure) where failure.code == .overloaded:
                client.loop.after(Limits.writeInterval) { self.fetch(from: offset) }
            case .failure(let failure):
                client.loop.nextTurn { self.tryNextPeer(after: failure.message) }
            case .success(let answer):
                let pause = Pacing.pause(
                    after: answer.bytes.count, in: client.loop.now.since(began), rate: thread.rate)
                client.loop.after(pause) { self.append(answer.bytes) }
            }
        }
    }

    private func end(_ outcome: UpdateAgent.Outcome) {
        connection?.close()
        thread.endAppending()
        done(outcome)
    }
}
