internal import Base
internal import CommandBase
internal import UpdateOperations
internal import Wire

extension SlotStatus {
    fileprivate var stateText: String {
        state == .slotTrial ? "trial (tries left: \(triesLeft))" : stateName
    }

    /// "version 2 in slot b"
    var title: String { "version \(version) in slot \(name)".printable }
}

extension UpdateStatusResponse {
    var text: String {
        guard !slots.isEmpty else { return "\(machine): \(detail)".printable }
        var table = Table(["SLOT", "VERSION", "STATE", "BOOT"])
        for slot in slots {
            let roles = (slot.running ? ["running"] : []) + (slot.next ? ["next"] : [])
            let cells = [slot.name, slot.version, slot.stateText, roles.joined(separator: ", ")]
            table.add(cells.map { $0.isEmpty ? "-" : $0.printable })
        }
        return
            (["\(machine.printable): \(activityText.printable)", table.text]
            + (problems + patches).map(\.printable))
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
        ].map(\.printable) + [String(activityText.printable.prefix(CommandBase.Limits.columns))]
    }
}
