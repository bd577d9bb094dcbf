internal import Base
internal import ClusterQueries
internal import CommandBase
internal import EventLoop
internal import Join
internal import Plans
internal import RPC
internal import TLS
internal import Wire

/// The calls of a recovery to the members.
final class RecoveryClient {
    private let session: CommandContext
    private let ports: JoinPortClient
    private var hosts: [String]
    /// These are second addresses of machines in `hosts`, and are not asked again.
    private var aliases: [String] = []

    init(_ session: CommandContext) throws(CommandError) {
        self.session = session
        hosts = try session.hosts().compactMap { Join.host(of: $0.description) }
            .filter { Join.unicastAddress($0) != nil }.withoutRepeats
        guard let keyring = try session.keyring(), !hosts.isEmpty else {
            throw .usage(
                "a recovery needs the members' addresses and the certificate of 'root'. Name the "
                    + "directory from 'martlet cluster init'")
        }
        ports = try JoinPortClient(session, keyring)
    }

    /// Blank members refuse the certificate of 'root' until they have the CA of an unfinished rotation.
    /// If any member responds, they learn that CA from it instead.
    func passOnNewCA(_ files: RotationFiles) throws(CommandError) {
        guard let (authorities, request) = try files.load(), try survey().isSilent,
            let anonymous = try? TLSContext(
                certifiedKey: nil, authorities: authorities.trusted.map(\.certificate))
        else { return }
        let failures = try JoinPortClient(session, Keyring(anonymous))
            .send(request, to: hosts, Limits.survey)
        for (host, failure) in zip(hosts, failures) {
            let what = "\(host) the CA of the unfinished rotation"
            session.note(failure.map { "cannot give \(what): \($0)".printable } ?? "gave \(what)")
        }
    }

    /// Asks the members in the config file, and those that these know.
    func survey() throws(CommandError) -> RecoverySurvey {
        var machines: [RecoverySurvey.Machine] = []
        while machines.count < hosts.count {
            let asked = Array(hosts[machines.count...])
            let outcomes: [Result<RecoveryStatusResponse, CallFailure>] = ports.call(
                .recoveryStatus, RecoveryStatusRequest(), asked, Limits.survey)
            for (host, outcome) in zip(asked, outcomes) {
                machines.append(.init(address: host, answer: try answer(outcome, from: host)))
            }
            aliases += RecoverySurvey(machines).aliases
            machines.removeAll { aliases.contains($0.address) }
            let known = machines.flatMap { $0.status?.members ?? [] }.map(\.peerAddress)
            hosts = (hosts + known.compactMap(Join.host)).withoutRepeats
                .filter { !aliases.contains($0) }
        }
        return RecoverySurvey(machines)
    }

    func send(_ request: RecoverRequest, to host: String) throws(CallFailure) {
        let _: RecoverResponse = try ports.call(.recover, request, [host], Limits.recoveryCall)[0]
            .get()
    }

    func upload(_ path: String, for id: UInt64, to host: String) throws(CommandError) {
        let file = try Descriptor.openToRead(path)
        defer { Descriptor.close(file) }
        let size = Int(Descriptor.size(of: file) ?? 0)
        let progress = OfflineProgress(session, "upload")
        defer { progress.end() }
        var request = RecoverRequest(action: .recoverUpload, recovery: RecoveryRecord(id: id))
        while true {
            request.data = try Descriptor.read(from: file, limit: Limits.uploadPart).get()
            guard !request.data.isEmpty else { return }
            do { try send(request, to: host) } catch {
                throw .failed("cannot send the backup to \(host): \(error). Nothing was changed")
            }
            request.offset += UInt64(request.data.count)
            progress.show(Int(request.offset), of: size)
        }
    }

    private func answer(_ outcome: Result<RecoveryStatusResponse, CallFailure>, from host: String)
        throws(CommandError) -> RecoverySurvey.Answer
    {
        switch outcome {
        case .success(let status): return .status(status)
        case .failure(let failure) where failure.code == .unknownMethod: return .tooOld
        case .failure(let failure) where failure.code == .notPermitted:
            throw .failed("the member at \(host) refused: \(failure)")
        case .failure(let failure): return .unreachable(failure.message)
        }
    }
}
