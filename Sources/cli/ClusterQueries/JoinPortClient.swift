package import Base
package import CommandBase
internal import EventLoop
internal import Join
package import RPC
package import TLS
package import Wire

/// Calls the members' join ports, which respond without a quorum.
package struct JoinPortClient {
    private let session: CommandContext
    private let keyring: Keyring?
    private let transport: any Transport

    package init(_ session: CommandContext, _ keyring: Keyring?) throws(CommandError) {
        transport = ClusterAccess(try session.hosts(), try session.keyring()).transport
        (self.session, self.keyring) = (session, keyring)
    }

    /// Returns each host's failure, or nil if it has taken the key.
    package func send(_ request: JoinNewCaRequest, to hosts: [String], _ timeout: Instant.Span)
        -> [CallFailure?]
    {
        call(.joinNewCa, request, hosts, timeout).map {
            (outcome: Result<JoinNewCaResponse, CallFailure>) in
            if case .failure(let failure) = outcome { failure } else { nil }
        }
    }

    /// Sends the request to all hosts at once.
    package func call<Answer: WireMessage>(
        _ method: Method, _ request: some WireMessage, _ hosts: [String], _ timeout: Instant.Span
    ) -> [Result<Answer, CallFailure>] {
        let silence = CallFailure(.deadline, .deadlineExceeded, "no response", mayHaveRun: true)
        var outcomes = [Result<Answer, CallFailure>](
            repeating: .failure(silence), count: hosts.count)
        var open = hosts.count
        let channels = hosts.enumerated().map { index, host in
            let channel = Channel(
                on: session.loop, to: .host(host, port: Join.port),
                Settings(software: "martlet/\(Program.version)"),
                generator: SeededGenerator(seed: Loop.seed(), name: "join"), keyring: keyring,
                transport: transport)
            channel.call(method, timeout: timeout) {
                request.encode(into: &$0)
            } then: { failure, body in
                open -= 1
                if let failure {
                    outcomes[index] = .failure(failure)
                } else if let answer = try? Answer(decoding: body) {
                    outcomes[index] = .success(answer)
                }
            }
            return channel
        }
        _ = session.loop.run(for: timeout) { open == 0 }
        for channel in channels { channel.close() }
        return outcomes
    }
}
