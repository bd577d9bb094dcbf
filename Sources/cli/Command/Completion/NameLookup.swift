internal import ActiveRollouts
internal import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterOperations
internal import ClusterQueries
internal import CommandBase
internal import Compose
internal import ComposeCommands
internal import Daemon
internal import EventLoop
internal import ServiceCommands
internal import UnitFiles
internal import Volumes
internal import Wire

/// Reads names for shell completion, from the cluster and the project that a partial line chooses.
///
/// It has no terminal, so it neither asks nor prints. A failure yields no names.
struct NameLookup {
    private let line: PartialLine
    private let environment: [String: String]
    private let loop: Loop

    /// For each request, as `--timeout` takes it.
    private static let timeout = "1s"

    init(_ line: PartialLine, _ environment: [String: String], on loop: Loop) {
        (self.line, self.environment, self.loop) = (line, environment, loop)
    }

    func names(of kind: NameKind) -> [String] {
        let given = words(GlobalOptions.namesWithValue) + ["--timeout", Self.timeout]
        guard let options = try? GlobalOptions.parse(given) else { return [] }
        let nowhere = Terminal.Output(isTerminal: false) { _ in nil }
        let session = CommandContext(
            Terminal(out: nowhere, err: nowhere, input: -1, inputIsTerminal: false), options,
            environment: environment, daemonParsers: .all, on: loop)
        defer { session.close() }
        return Set((try? read(kind, session)) ?? []).filter(Self.isPlain).sorted()
    }

    /// A shell puts a name on the line as it is, so one that it or martlet would interpret is left out.
    static func isPlain(_ name: String) -> Bool {
        name.first.map { $0 != "-" } == true
            && name.allSatisfy {
                $0.isASCII && ($0.isLetter || $0.isNumber || "._-:@/+".contains($0))
            }
    }

    /// Those of these options that are on the line.
    private func words(_ names: [String]) -> [String] {
        line.values.filter { names.contains($0.name) }.flatMap { [$0.name, $0.value] }
    }

    private func read(_ kind: NameKind, _ session: CommandContext) throws -> [String] {
        func view(_ kinds: RecordKind..., in namespace: String?) throws -> ClusterView {
            try session.read(ClusterReader([], optional: kinds, in: namespace)).view
        }
        switch kind {
        case .machine:
            return try view(.machines, .marks, .updates, .provisioning, in: nil).machineNames
        case .member: return try session.members().members.map(\.name)
        case .project: return Array(try view(.projects, in: session.namespace).projects.keys)
        case .service: return try ServiceNames.read(session)
        case .rollout: return try RolloutList(for: nil, session).rollouts.map(\.name)
        case .unit:
            let units = try view(.units, .reports, in: session.namespace)
            return Array(units.desiredStates.keys) + units.units
        case .volume:
            let state = try view(.volumes, .machines, in: session.namespace)
            let list = VolumeList(
                state.volumes ?? [], machines: state.machines, transfers: state.volumeTransfers)
            return list.copies.map { $0.volume.fullName(in: $0.namespace) }
        case .deployedService:
            let name = try project().name(session)
            return try view(.projects, in: name).projects[name]?.services.map(\.name) ?? []
        case .declaredService:
            guard let file = try? project().load(session) else {
                return try read(.deployedService, session)
            }
            return file.services + file.inactiveServices
        }
    }

    private func project() throws -> ComposeOptions {
        try ComposeOptions.parse(
            words(["--file", "--project-name", "--env-file", "--project-directory"]))
    }
}
