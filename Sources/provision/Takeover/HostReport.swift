internal import Base
internal import Join

/// How a running system starts Martlet from memory.
package enum JumpMethod: String, CaseIterable, Sendable { case kexec, grub }

/// The output of `status` or `inspect` of services/takeover/host.sh.
package struct HostReport: Equatable, Sendable {
    package enum State: Equatable, Sendable {
        /// Its own system runs. → `rebooting`.
        case original
        /// It is about to reboot, or has not read its cloud-config yet. → any other.
        case rebooting
        /// A takeover has started Martlet from memory. → `writing`, or `original` after a reboot.
        case inMemory
        /// → `rebooting`, `writeFailed`.
        case writing
        /// → `writing`.
        case writeFailed(String)
        /// It runs the image from its disk, and is no part of the wanted cluster. → `rebooting`.
        case image
        /// It has the wanted cluster's cloud-config, and waits for this. → `joined`.
        case joining(String)
        /// It needs an operator before it can join.
        case refused(String)
        case joined

        /// It has been given the cluster's cloud-config, and so has its name and its role.
        package var isAssigned: Bool {
            switch self {
            case .writing, .joining, .refused, .joined: true
            case .original, .rebooting, .inMemory, .writeFailed, .image: false
            }
        }
    }

    let facts: FactList

    /// Nil if the output is not complete.
    package init?(_ output: String) {
        facts = FactList(output)
        guard facts.has("end") else { return nil }
    }

    /// `authorities` are the fingerprints of the wanted cluster's CAs.
    package func state(for authorities: [String]) -> State {
        if isLeaving { return .rebooting }
        if facts.has("in-memory") {
            switch facts["installation"] {
            case "failed": return .writeFailed(facts["installation-error"] ?? "no reason is known")
            case "inactive", nil: return .inMemory
            default: return .writing
            }
        }
        guard authorities.contains(facts["authority"] ?? ""), !facts.has("removed") else {
            let isBooting = ["initializing", "starting"].contains(facts["systemd"])
            return !isMartlet ? .original : isBooting ? .rebooting : .image
        }
        let message = joinStatus("message") ?? "its daemons are starting"
        switch joinStatus("state").flatMap(JoinStatus.State.init) {
        case .joined: return .joined
        case .refused, .removed: return .refused(message)
        case .joining, nil: return .joining(message)
        }
    }

    package func isStill(in boot: String) -> Bool { bootID == boot && !isLeaving }

    private var isLeaving: Bool { facts.has("leaving") || facts["systemd"] == "stopping" }

    private func joinStatus(_ key: String) -> String? {
        facts.all("join").first { $0.hasPrefix("\(key) = ") }
            .map { String($0.dropFirst(key.count + 3)) }
    }

    var systems: [String] { facts.rows("system").flatMap { $0 } }
    var isMartlet: Bool { systems.contains("martlet") }
    package var systemName: String { facts["system-name"] ?? "an unknown system" }
    package var bootID: String { facts["boot"] ?? "" }
    package var hostName: String { facts["host-name"] ?? "" }
    var role: MachineRole? { facts["role"].flatMap(MachineRole.init(rawValue:)) }

    /// Its own end of the SSH connection.
    var sshAddress: String? { connection(2).flatMap(Join.unicastAddress) }
    var sshPort: String? { connection(3) }

    private func connection(_ index: Int) -> String? {
        facts.rows("connection").first?.dropFirst(index).first
    }

    func json(_ name: String) -> JSON? {
        facts[name].flatMap { try? JSON(parsing: Array($0.utf8)) }
    }

    /// The cloud-config that is in force on a machine of the image.
    package var cloudConfig: [UInt8]? { facts["cloud-config"].flatMap { Base64.decode($0) } }
}
