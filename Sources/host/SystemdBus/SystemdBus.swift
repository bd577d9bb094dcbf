/// An asynchronous D-Bus client for the local systemd: lists units, follows their state, finds
/// their files, and starts and stops them.
///
/// It uses libsystemd because that is systemd's own library, and its connection can be driven
/// through a single epoll descriptor.
///
/// Invariants:
/// - After `subscribe`, `onUnit` is called for every state change, in order. `list` returns the
///   current state.
/// - Each call completes once, in a later turn of the event loop, unless the connection is closed
///   first.
/// - When the connection is lost, `onLost` is called once and the object cannot be used again.
///
/// Imports: `CSystemd`, `EventLoop`. Never: what a unit is used for.
internal import CSystemd
package import EventLoop
internal import Glibc

@safe package final class SystemdBus {
    /// How a unit fares, as `systemctl` shows it.
    package struct Unit: Equatable, Sendable {
        package var name: String
        /// "active", "reloading", "inactive", "failed", "activating" or "deactivating".
        package var active: String
        package var sub: String

        package init(name: String, active: String, sub: String) {
            self.name = name
            self.active = active
            self.sub = sub
        }
    }

    package struct Failure: Error, Equatable, Sendable, CustomStringConvertible {
        package var description: String
    }

    /// A unit has another state than before.
    package var onUnit: ((Unit) -> Void)?
    /// All units' files were read anew.
    package var onReload: (() -> Void)?
    package var onLost: ((String) -> Void)?

    private let loop: Loop
    private var bus: OpaquePointer?
    private var event: OpaquePointer?
    private var readiness: Readiness?
    private var isTurning = false
    /// Calls that were sent and not answered yet.
    private var pending = 0
    /// Calls that wait for one of those to be answered, oldest first.
    private var queued: ArraySlice<Call> = []

    /// dbus-daemon refuses a connection's calls beyond 128 unanswered ones.
    private static let maximumPending = 96

    /// Whose units: the machine's, or those of the user that this process runs as.
    package enum Owner: Equatable, Sendable {
        case machine
        case user
    }

    /// Whether this machine was started by systemd at all.
    package static var isHere: Bool { sd_booted() > 0 }

    package init(on loop: Loop, of owner: Owner = .machine) throws(Failure) {
        self.loop = loop
        do throws(Failure) {
            try SystemdBus.check(unsafe sd_event_new(&event), "create an sd-event loop")
            try SystemdBus.check(
                unsafe owner == .machine ? sd_bus_open_system(&bus) : sd_bus_open_user(&bus),
                "connect to the \(owner == .machine ? "system" : "user") bus")
            try SystemdBus.check(
                unsafe sd_bus_attach_event(bus, event, 0), "attach the bus to the event loop")
            readiness = try wait()
        } catch {
            close()
            throw error
        }
        loop.onStop { [weak self] in self?.close() }
    }

    private func wait() throws(Failure) -> Readiness {
        do throws(LoopFailure) {
            return try Readiness(on: loop, unsafe sd_event_get_fd(event), .readable) {
                [weak self] in self?.turn()
            }
        } catch {
            throw Failure(description: error.description)
        }
    }

    private static func check(_ status: Int32, _ what: String) throws(Failure) {
        guard status < 0 else { return }
        throw Failure(description: unsafe "cannot \(what): \(String(cString: strerror(-status)))")
    }

    package func close() {
        readiness?.close()
        readiness = nil
        onUnit = nil
        onReload = nil
        onLost = nil
        queued = []
        if let bus = unsafe bus {
            unsafe self.bus = nil
            unsafe _ = sd_bus_detach_event(bus)
            unsafe sd_bus_close(bus)
            unsafe _ = sd_bus_unref(bus)
        }
        if unsafe event != nil {
            unsafe _ = sd_event_unref(event)
            unsafe event = nil
        }
    }

    // MARK: The library's turns

    /// Does all that is to be done, until its descriptor says that there is more.
    private func turn() {
        guard !isTurning, let event = unsafe event else { return }
        isTurning = true
        unsafe _ = sd_event_ref(event)
        if unsafe sd_event_get_state(event) == Int32(SD_EVENT_ARMED),
            unsafe sd_event_wait(event, 0) > 0
        {
            unsafe _ = sd_event_dispatch(event)
        }
        while unsafe self.event != nil, unsafe sd_event_prepare(event) > 0 {
            unsafe _ = sd_event_dispatch(event)
        }
        unsafe _ = sd_event_unref(event)
        isTurning = false
        if let bus = unsafe bus, unsafe sd_bus_is_open(bus) <= 0 { lose() }
    }

    private func lose() {
        let told = onLost
        close()
        told?("the D-Bus connection was closed")
    }

    /// Once all that is asked in this turn was written down.
    private func turnSoon() { loop.nextTurn { [weak self] in self?.turn() } }

    // MARK: Asking

    static let manager = "org.freedesktop.systemd1"
    static let root = "/org/freedesktop/systemd1"

    func ask(
        _ path: String, _ interface: String, _ method: String, _ words: [String] = [],
        more: (MessageBuilder) -> Int32 = { _ in 0 }, then: @escaping (Reply) -> Void
    ) {
        guard let bus = unsafe bus else { return }
        var message: OpaquePointer?
        var status = unsafe sd_bus_message_new_method_call(
            bus, &message, SystemdBus.manager, path, interface, method)
        for word in words where status >= 0 {
            status = unsafe sd_bus_message_append_basic(message, CChar(UInt8(ascii: "s")), word)
        }
        if status >= 0 { status = unsafe more(MessageBuilder(message)) }
        let call = unsafe Call(message, then)
        guard status >= 0 else { return loop.nextTurn { [weak self] in self?.lose() } }
        queued.append(call)
        sendQueued()
    }

    private func sendQueued() {
        while pending < SystemdBus.maximumPending, let call = queued.popFirst() { send(call) }
        if queued.isEmpty { queued = [] }
    }

    private func send(_ call: Call) {
        guard let bus = unsafe bus else { return }
        let onReply = ReplyHandler { [weak self, then = call.then] in
            self?.pending -= 1
            self?.sendQueued()
            then($0)
        }
        var slot: OpaquePointer?
        let listener = unsafe Unmanaged.passRetained(onReply).toOpaque()
        guard unsafe sd_bus_call_async(bus, &slot, call.message, SystemdBus.heard, listener, 0) >= 0
        else {
            unsafe Unmanaged<ReplyHandler>.fromOpaque(listener).release()
            return loop.nextTurn { [weak self] in self?.lose() }
        }
        pending += 1
        unsafe keep(slot)
    }

    /// The listener lives for as long as the library may call it.
    private func keep(_ slot: OpaquePointer?) {
        unsafe _ = sd_bus_slot_set_destroy_callback(slot) {
            unsafe Unmanaged<ReplyHandler>.fromOpaque($0!).release()
        }
        unsafe _ = sd_bus_slot_set_floating(slot, 1)
        unsafe _ = sd_bus_slot_unref(slot)
        turnSoon()
    }

    private static let heard: sd_bus_message_handler_t = { message, listener, _ in
        unsafe Unmanaged<ReplyHandler>.fromOpaque(listener!).takeUnretainedValue()
            .handle(Reply(message))
        return 0
    }

    private func match(_ rule: String, _ hear: @escaping (Reply) -> Void) {
        guard let bus = unsafe bus else { return }
        var slot: OpaquePointer?
        let listener = unsafe Unmanaged.passRetained(ReplyHandler(hear)).toOpaque()
        let status = unsafe sd_bus_add_match_async(
            bus, &slot, "type='signal',sender='\(SystemdBus.manager)',\(rule)", SystemdBus.heard,
            nil, listener)
        guard status >= 0 else {
            return unsafe Unmanaged<ReplyHandler>.fromOpaque(listener).release()
        }
        unsafe keep(slot)
    }

    // MARK: Units

    /// From now on changes are told of.
    package func subscribe() {
        match(
            "interface='org.freedesktop.DBus.Properties',member='PropertiesChanged',"
                + "path_namespace='\(SystemdBus.root)/unit',arg0='\(SystemdBus.manager).Unit'"
        ) { [weak self] in self?.changed($0) }
        match("interface='\(SystemdBus.manager).Manager',member='Reloading'") { [weak self] in
            // It tells of the beginning, too.
            if $0.flag() == false { self?.onReload?() }
        }
        ask(SystemdBus.root, "\(SystemdBus.manager).Manager", "Subscribe") { _ in }
    }

    private func changed(_ signal: Reply) {
        guard let name = SystemdBus.name(of: signal.path) else { return }
        _ = signal.text()
        var unit = Unit(name: name, active: "", sub: "")
        signal.dictionary { key in
            switch key {
            case "ActiveState": unit.active = signal.variant() ?? ""
            case "SubState": unit.sub = signal.variant() ?? ""
            default: signal.skip("v")
            }
        }
        if !unit.active.isEmpty { onUnit?(unit) }
    }

    /// All units that systemd has in its memory.
    package func list(then: @escaping ([Unit]) -> Void) {
        ask(SystemdBus.root, "\(SystemdBus.manager).Manager", "ListUnits") { reply in
            var units: [Unit] = []
            reply.array("(ssssssouso)") {
                let name = reply.text() ?? ""
                reply.skip("ss")
                let active = reply.text() ?? ""
                let sub = reply.text() ?? ""
                reply.skip("souso")
                units.append(Unit(name: name, active: active, sub: sub))
            }
            then(units)
        }
    }

    /// Where a unit is written down, in the order in which systemd reads it; empty for one that it made up.
    package func files(of unit: String, then: @escaping ([String]) -> Void) {
        let path = SystemdBus.path(of: unit)
        let interface = "org.freedesktop.DBus.Properties"
        var files: [String] = []
        ask(path, interface, "Get", ["\(SystemdBus.manager).Unit", "FragmentPath"]) {
            files = $0.variant().map { $0.isEmpty ? [] : [$0] } ?? []
        }
        ask(path, interface, "Get", ["\(SystemdBus.manager).Unit", "DropInPaths"]) {
            then(files + $0.variants())
        }
    }

    /// The folder of a service's processes in the tree of control groups; nil for one that has none.
    package func group(of service: String, then: @escaping (String?) -> Void) {
        ask(
            SystemdBus.path(of: service), "org.freedesktop.DBus.Properties", "Get",
            ["\(SystemdBus.manager).Service", "ControlGroup"]
        ) { then($0.variant().flatMap { $0.isEmpty ? nil : $0 }) }
    }

    // MARK: Commands

    /// A job to queue for a unit; org.freedesktop.systemd1(5).
    package enum JobType: String, Sendable {
        case start = "StartUnit"
        case stop = "StopUnit"
        case restart = "RestartUnit"
    }

    /// Queues the job. `then` receives an error if systemd rejects it; `onUnit` reports its
    /// progress.
    package func enqueue(
        _ order: JobType, _ unit: String, then: @escaping (String?) -> Void
    ) {
        // One that has failed too often is not started before this.
        if order != .stop { resetFailed(unit) }
        ask(
            SystemdBus.root, "\(SystemdBus.manager).Manager", order.rawValue, [unit, "replace"]
        ) { then($0.failure) }
    }

    /// A unit that has failed is as if it had never run.
    package func resetFailed(_ unit: String) {
        ask(SystemdBus.root, "\(SystemdBus.manager).Manager", "ResetFailedUnit", [unit]) { _ in }
    }

    /// Starts a unit of which there is no file.
    func launch(
        _ unit: String, _ properties: [Property], then: @escaping (String?) -> Void
    ) {
        resetFailed(unit)
        ask(
            SystemdBus.root, "\(SystemdBus.manager).Manager", "StartTransientUnit",
            [unit, "replace"],
            more: { builder in
                builder.array("(sv)") { for property in properties { builder.write(property) } }
                builder.array("(sa(sv))") {}
                return builder.status
            }, then: { then($0.failure) })
    }

    /// Has all units' files read anew.
    package func reload(then: @escaping (String?) -> Void) {
        ask(SystemdBus.root, "\(SystemdBus.manager).Manager", "Reload") { then($0.failure) }
    }

    static func path(of unit: String) -> String {
        var path: UnsafeMutablePointer<CChar>?
        guard unsafe sd_bus_path_encode("\(root)/unit", unit, &path) >= 0 else { return root }
        defer { unsafe path?.deallocateFromC() }
        return unsafe String(cString: path!)
    }

    private static func name(of path: String) -> String? {
        var name: UnsafeMutablePointer<CChar>?
        guard unsafe sd_bus_path_decode(path, "\(root)/unit", &name) > 0 else { return nil }
        defer { unsafe name?.deallocateFromC() }
        return unsafe String(cString: name!)
    }
}

/// A method call that has not been sent yet. It owns its message.
@safe private final class Call {
    let message: OpaquePointer?
    let then: (Reply) -> Void

    init(_ message: OpaquePointer?, _ then: @escaping (Reply) -> Void) {
        unsafe self.message = unsafe message
        self.then = then
    }

    deinit { unsafe _ = sd_bus_message_unref(message) }
}

private final class ReplyHandler {
    let handle: (Reply) -> Void
    init(_ hear: @escaping (Reply) -> Void) { self.handle = hear }
}
