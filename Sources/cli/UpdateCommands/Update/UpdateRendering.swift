internal import Base
internal import CommandBase
internal import Wire

extension SlotStatus {
    var stateName: String {
        switch state {
        case .slotEmpty: "empty"
        case .slotTrial: "trial"
        case .slotGood: "good"
        case .slotBad: "bad"
        case .unrecognized: "unknown"
        }
    }

    fileprivate var stateText: String {
        state == .slotTrial ? "trial (tries left: \(triesLeft))" : stateName
    }

    /// "version 2 in slot b"
    var title: String { "version \(version) in slot \(name)".printable }

    fileprivate var json: JSON {
        Rendering.object([
            ("name", .string(name)), ("version", .string(version)), ("state", .string(stateName)),
            ("tries_left", .integer(Int64(triesLeft))), ("running", .bool(running)),
            ("next", .bool(next)),
        ])
    }
}

extension UpdateStatusResponse {
    var runningSlot: SlotStatus? { slots.first(where: \.running) }
    var nextSlot: SlotStatus? { slots.first(where: \.next) }

    var json: JSON {
        Rendering.object([
            ("machine", .string(machine)), ("boot", .string(boot)),
            ("version", .string(runningSlot?.version ?? "")), ("activity", .string(activity)),
            ("detail", .string(detail)), ("slots", .array(slots.map(\.json))),
            ("failed_version", .string(failedVersion)), ("failure", .string(failure)),
            ("hold", .string(record?.hold ?? "")),
            ("alarms", .array((record?.alarms ?? []).map(JSON.string))),
            ("source", .string(source)), ("last_check", .string(lastCheck)),
        ])
    }

    /// An idle daemon's detail says what it waits for.
    var activityText: String {
        (detail.isEmpty
            ? activity
            : activity == "idle" || detail.hasPrefix("installing")
                || detail.hasPrefix("downloading") ? detail : "\(activity): \(detail)").printable
    }

    /// A hold, alarms and failures, a line each.
    var problems: [String] {
        var lines = (record?.hold ?? "").isEmpty ? [] : ["on hold: \(record!.hold)"]
        lines += (record?.alarms ?? []).map { "alarm: \($0)" }
        if let last = record?.failure, !last.booted {
            lines.append("cannot change to version \(last.version): \(last.reason)")
        }
        return lines + (failure.isEmpty ? [] : ["version \(failedVersion) failed: \(failure)"])
    }

    var text: String {
        guard !slots.isEmpty else { return "\(machine): \(detail)".printable }
        var table = Table(["SLOT", "VERSION", "STATE", "BOOT"])
        for slot in slots {
            let roles = (slot.running ? ["running"] : []) + (slot.next ? ["next"] : [])
            let cells = [slot.name, slot.version, slot.stateText, roles.joined(separator: ", ")]
            table.add(cells.map { $0.isEmpty ? "-" : $0.printable })
        }
        return (["\(machine.printable): \(activityText)", table.text] + problems.map(\.printable))
            .joined(
                separator: "\n")
    }

    static let columns = ["MACHINE", "RUNNING", "STATE", "OTHER-SLOT", "NEXT-BOOT", "ACTIVITY"]

    /// The cells after the machine's name.
    var row: [String] {
        guard let running = runningSlot else { return [detail.printable] }
        let other = slots.first { !$0.running && $0.state != .slotEmpty }
        return [
            running.version, running.stateText,
            other.map { "\($0.version), \($0.stateText)" } ?? "empty",
            nextSlot?.version ?? "-",
        ].map(\.printable) + [String(activityText.prefix(CommandBase.Limits.columns))]
    }
}
