internal import CSystemd
internal import Glibc

extension SystemdBus {
    /// Whether the unit that this process is of is being restarted: systemd tells both to end alike. Asks
    /// and waits, for a moment at most; false when there is nobody who knows.
    package static var isRestart: Bool {
        var bus: OpaquePointer?
        guard isHere, unsafe sd_bus_open_system(&bus) >= 0 else { return false }
        defer { unsafe _ = sd_bus_flush_close_unref(bus) }
        unsafe _ = sd_bus_set_method_call_timeout(bus, 500_000)
        guard let unit = unsafe ownUnit(bus) else { return false }
        var job: OpaquePointer?
        guard
            unsafe sd_bus_get_property(
                bus, manager, unit, "\(manager).Unit", "Job", nil, &job, "(uo)") >= 0
        else { return false }
        defer { unsafe _ = sd_bus_message_unref(job) }
        guard let path = unsafe Reply(job).job else { return false }
        var type: UnsafeMutablePointer<CChar>?
        guard
            unsafe sd_bus_get_property_string(
                bus, manager, path, "\(manager).Job", "JobType", nil, &type) >= 0,
            let type = unsafe type
        else { return false }
        defer { unsafe type.deallocateFromC() }
        return unsafe String(cString: type).hasSuffix("restart")
    }

    private static func ownUnit(_ bus: OpaquePointer?) -> String? {
        var question: OpaquePointer?
        var answer: OpaquePointer?
        defer {
            unsafe _ = sd_bus_message_unref(question)
            unsafe _ = sd_bus_message_unref(answer)
        }
        var process = UInt32(getpid())
        guard
            unsafe sd_bus_message_new_method_call(
                bus, &question, manager, root, "\(manager).Manager", "GetUnitByPID") >= 0,
            unsafe sd_bus_message_append_basic(question, CChar(UInt8(ascii: "u")), &process) >= 0,
            unsafe sd_bus_call(bus, question, 0, nil, &answer) >= 0
        else { return nil }
        return unsafe Reply(answer).text("o")
    }
}
