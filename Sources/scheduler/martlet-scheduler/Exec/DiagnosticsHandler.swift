import Daemon
import Diagnostics
import EventLoop
import RPC
import Wire

/// Answers MACHINE_DIAGNOSTICS. It asks the store nothing, so the certificate alone decides.
final class DiagnosticsHandler {
    private let collector: MachineCollector
    private let log: Log

    /// The common name of the operator's certificate.
    private static let administrator = "root"

    init(_ options: Options, _ log: Log, on loop: Loop) {
        var paths = MachinePaths()
        paths.assignments = options.data
        paths.unitSecrets = options.units + "/../martlet/secrets"
        collector = MachineCollector(
            machine: options.machine, software: "martlet-scheduler/\(Options.version)", paths,
            on: loop)
        self.log = log
    }

    func handle(_ request: MachineDiagnosticsRequest, _ connection: Connection, _ number: UInt32) {
        func refuse(_ code: ErrorCode, _ why: String) {
            connection.fail(number, .machineDiagnostics, WireError(code: code, message: why))
        }
        guard case .certificate(DiagnosticsHandler.administrator) = connection.peer else {
            return refuse(
                .notPermitted,
                "permission denied: diagnostics need TLS and the certificate of the user 'root'")
        }
        guard !collector.isBusy else {
            return refuse(.overloaded, "another support bundle is being collected; try again")
        }
        log.info("diagnostics requested by 'root' at \(connection.peerName)")
        collector.collect(request) { response in
            connection.send(.response, stream: number, method: .machineDiagnostics) {
                response.encode(into: &$0)
            }
        }
    }
}
