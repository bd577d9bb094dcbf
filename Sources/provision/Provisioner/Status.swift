package import Base
package import CloudConfig
internal import ClusterModel
internal import Daemon
internal import TLS

/// What `martlet provision status` shows.
extension Provisioner {
    /// The report of the join daemon.
    struct JoinState: Equatable, Sendable {
        /// `joining`, `joined`, `refused` or `removed`; `pending` before the daemon's first report.
        var state: String
        var message: String?
    }

    /// `status` changes only with these files.
    package static let statusFiles = [
        Records.stateFile, Records.historyFile, Records.Copy.applied.path,
        Records.directory + "/join",
    ]

    /// As `martlet provision status --json` prints it.
    package func status() throws(Diagnostic) -> JSON {
        let (state, history) = (try lastRun(), try generations())
        func text(_ value: String?) -> JSON { value.map(JSON.string) ?? .null }
        let join: JSON? = try joinState().map {
            .object([.init("state", .string($0.state)), .init("message", text($0.message))])
        }
        let messages: [JSON] = state?.diagnostics.map(\.json) ?? []
        return .object([
            .init("source", text(state?.source)),
            .init("time", text(state?.time)),
            .init("result", .string(state?.result.rawValue ?? "none")),
            .init("messages", .array(messages)),
            .init("join", join ?? .null),
            .init("generation", .integer(Int64(history.current))),
            .init("digest", history.current == 0 ? .null : text(digest)),
            .init("trial", .bool(history.fallback != nil)),
            .init("generations", history.json["generations"] ?? .array([])),
        ])
    }

    /// The start of the SHA-256 of the cloud-config in force. It is not stored, so that only those who
    /// may read the text can compute it on this machine.
    package var digest: String? {
        (try? records.text(.applied)).map(Provisioner.digest)
    }

    /// What tells cloud-configs apart in the machines' statuses.
    package static func digest(of text: [UInt8]) -> String {
        String(Secret.digest(text).prefix(Limits.digestDigits))
    }

    /// Nil when no cloud-config was ever applied.
    private func lastRun() throws(Diagnostic) -> ProvisionState? {
        var damage: Diagnostic?
        let state = try records.state(ifDamaged: { damage = $0 })
        if let damage { throw damage }
        return state
    }

    /// Nil when the machine is not configured to join a cluster.
    func joinState() throws(Diagnostic) -> JoinState? {
        if isRetired {
            return JoinState(state: "removed", message: RemovedMachine.retirementNotice)
        }
        let path = Records.directory + "/join"
        guard let bytes = try tree.read(path) else {
            return tree.exists(Paths.joinSettings) ? JoinState(state: "pending") : nil
        }
        do throws(ConfigFile.Faults) {
            let keys = ["version", "state", "message"].map { ConfigFile.Key($0) }
            let file = try ConfigFile(bytes.span, file: tree.outside(path), keys: keys)
            return JoinState(
                state: file["state"]?.value ?? "pending", message: file["message"]?.value)
        } catch {
            throw Diagnostic(.error, "cannot read the join state: \(error)")
        }
    }
}

extension Provisioner.Outcome {
    /// As `martlet provision apply --json` prints it.
    package var json: JSON {
        let result =
            isInvalid ? "invalid" : hasFailed ? "failed" : changes.isEmpty ? "unchanged" : "changed"
        return .object([
            .init("result", .string(result)), .init("changes", .array(changes.map(JSON.string))),
            .init("messages", .array(diagnostics.map(\.json))),
        ])
    }

    /// With the files of a plan. Contents that are secret, binary or beyond `limit` bytes are null.
    package func json(files: [Provisioner.FileChange], limit: Int = .max) -> JSON {
        var remaining = limit
        let rows = files.map { file in
            remaining -= file.contents.map { $0.old.count + $0.new.count } ?? 0
            let texts = [file.contents?.old, file.contents?.new].compactMap { bytes in
                bytes.flatMap {
                    remaining < 0 || $0.contains(0) ? nil : String(validating: $0, as: UTF8.self)
                }
            }
            return JSON.object([
                .init("path", .string(file.path)),
                .init("old_attributes", .string(file.oldAttributes)),
                .init("new_attributes", .string(file.newAttributes)),
                .init("secret", .bool(file.contents == nil)),
                .init("old", texts.count == 2 ? .string(texts[0]) : .null),
                .init("new", texts.count == 2 ? .string(texts[1]) : .null),
            ])
        }
        return .object((json.members ?? []) + [.init("files", .array(rows))])
    }
}
