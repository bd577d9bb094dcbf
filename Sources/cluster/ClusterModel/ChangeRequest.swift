package import Base
package import Wire

/// A request to one machine, by an operator or a rollout; see proto/join.proto.
package struct ChangeRequest: Equatable, Sendable {
    package enum Action: String, Sendable {
        case plan, apply, rollback, reboot, reset, promote, retire
    }

    package var id: String
    package var action: Action
    /// For the machine's history: the file, and who applied it.
    package var source = ""
    /// Of a rollback; nil for the previous generation.
    package var generation: Int64?
    /// Seconds to wait for unit jobs, and then for the confirmation.
    package var jobSeconds: Int64 = 0
    package var confirmationSeconds: Int64 = 0
    /// The change has passed its trial.
    package var isConfirmed = false

    package init(id: String, action: Action) { (self.id, self.action) = (id, action) }

    package init?(decoding bytes: [UInt8]) {
        guard let json = try? JSON(parsing: bytes), json["version"]?.integer == 1,
            let id = json["id"]?.text,
            let action = json["action"]?.text.flatMap(Action.init)
        else { return nil }
        self.init(id: id, action: action)
        (source, generation) = (json["source"]?.text ?? "", json["generation"]?.integer)
        let seconds = { (name: String) in min(max(json[name]?.integer ?? 0, 1), 86_400) }
        (jobSeconds, confirmationSeconds) = (
            seconds("job_seconds"), seconds("confirmation_seconds")
        )
        isConfirmed = json["confirmed"]?.isTrue == true
    }

    package var encoded: [UInt8] {
        let json = JSON.object([
            .init("version", .integer(1)), .init("id", .string(id)),
            .init("action", .string(action.rawValue)),
            .init("source", .string(source)),
            .init("generation", generation.map(JSON.integer) ?? .null),
            .init("job_seconds", .integer(jobSeconds)),
            .init("confirmation_seconds", .integer(confirmationSeconds)),
            .init("confirmed", .bool(isConfirmed)),
        ])
        return Array(json.line.utf8)
    }

    package static func key(of machine: String) -> [UInt8] {
        SystemKeys.changeRequests + Array(machine.utf8)
    }

    /// Among the secrets, so that the store encrypts it. No unit can name it.
    package static func textKey(of machine: String) -> [UInt8] {
        SystemKeys.changeTexts + Array(machine.utf8)
    }
}

/// A machine's answer to a `ChangeRequest`.
package struct ChangeReport: Equatable, Sendable {
    package enum State: String, Sendable {
        /// → any other.
        case accepted
        /// The change is in force. → `done` when it is confirmed, → `reverted` otherwise.
        case trial
        case done, reverted, failed
    }

    package var id: String
    package var state: State
    /// What `--json` prints for a local run.
    package var outcome: JSON
    /// The generation that was in force before the change; 0 for none. Older machines do not say.
    package var previousGeneration: Int64?

    package init(id: String, state: State, outcome: JSON = .null) {
        (self.id, self.state, self.outcome) = (id, state, outcome)
    }

    package init?(decoding bytes: [UInt8]) {
        guard let json = try? JSON(parsing: bytes), json["version"]?.integer == 1,
            let id = json["id"]?.text,
            let state = json["state"]?.text.flatMap(State.init)
        else { return nil }
        self.init(id: id, state: state, outcome: json["outcome"] ?? .null)
        previousGeneration = json["previous_generation"]?.integer
    }

    package var encoded: [UInt8] {
        let json = JSON.object([
            .init("version", .integer(1)), .init("id", .string(id)),
            .init("state", .string(state.rawValue)),
            .init("outcome", outcome),
            .init("previous_generation", previousGeneration.map(JSON.integer) ?? .null),
        ])
        return Array(json.line.utf8)
    }

    package static func key(of machine: String) -> [UInt8] {
        SystemKeys.changeReports + Array(machine.utf8)
    }
}

/// The ID of a request that a rollout has written. A machine carries out each ID once.
package struct RolloutRequestID: Equatable, Sendable {
    package enum Purpose: String, Sendable { case change, undo, reboot }

    package var attempt: UInt64
    package var wave: UInt32
    package var purpose: Purpose

    package init(_ purpose: Purpose, in rollout: ReleaseRollout) {
        (attempt, wave, self.purpose) = (rollout.attempt, rollout.wave, purpose)
    }

    /// Fails for the ID of any other request.
    package init?(_ text: String) {
        let parts = text.split(separator: "-")
        guard parts.count == 4, parts[0] == "rollout", let attempt = UInt64(parts[1]),
            let wave = UInt32(parts[2]), let purpose = Purpose(rawValue: String(parts[3]))
        else { return nil }
        (self.attempt, self.wave, self.purpose) = (attempt, wave, purpose)
    }

    package var text: String { "rollout-\(attempt)-\(wave)-\(purpose.rawValue)" }
}
