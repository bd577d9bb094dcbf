/// An asynchronous D-Bus client for the local systemd: lists units, follows their state, reads
/// their properties, runs jobs and reports their results.
///
/// It uses libsystemd because that is systemd's own library, and its connection can be driven
/// through a single epoll descriptor.
///
/// Invariants:
/// - Each call completes exactly once, in a later turn of the event loop, unless `close` is called
///   first. An error, a timeout, a malformed reply or a lost connection is a `Failure`, never an
///   empty answer.
/// - Calls are sent in order, and at most `Limits.pendingCalls` are unanswered at a time.
/// - After `subscribe`, `onUnit` is called for every state change, in order. If the subscription
///   fails, the connection counts as lost.
/// - When the connection is lost, all open calls and jobs fail, and then `onLost` is called once.
///   Later calls fail too.
///
/// Imports: `CSystemd`, `EventLoop`. Never: what a unit is used for.
internal import CSystemd
package import EventLoop
internal import Glibc

@safe package final class SystemdBus {
    package typealias Completion<Value> = (Result<Value, Failure>) -> Void

    /// A unit has changed its state.
    package var onUnit: ((Unit) -> Void)?
    /// systemd was reloaded or re-executed. Any unit file may have changed, and changes of state may
    /// have been missed.
    package var onReload: (() -> Void)?
    package var onLost: ((String) -> Void)?

    var jobs = JobTracker<Completion<String>>()
    var signals: Set<Signals> = []
    /// systemd signals a service's properties directly before those of its unit.
    var lastService: (path: String, status: UnitStatus)?

    private enum State {
        case open
        case lost(Failure)
        case closed
    }

    private let loop: Loop
    private var state = State.open
    private var bus: OpaquePointer?
    private var event: OpaquePointer?
    private var readiness: Readiness?
    private var isTurning = false
    private var lastCall = 0
    /// Calls that were sent and not answered yet, by number.
    private var pending: [Int: Completion<Reply>] = [:]
    /// Calls that wait for one of those to be answered, oldest first.
    private var queued: ArraySlice<Call> = []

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
            throw Failure(.disconnected, error.description)
        }
    }

    private static func check(_ status: Int32, _ what: String) throws(Failure) {
        guard status < 0 else { return }
        throw Failure(.disconnected, "cannot \(what): \(text(of: status))")
    }

    private static func text(of status: Int32) -> String {
        unsafe String(cString: strerror(-status))
    }

    /// Closes the connection. No callback is called afterwards.
    package func close() {
        state = .closed
        onLost = nil
        pending = [:]
        queued = []
        jobs = JobTracker()
        disconnect()
    }

    private func disconnect() {
        readiness?.close()
        readiness = nil
        onUnit = nil
        onReload = nil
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

    /// Gives up the connection, and fails everything that waits for it.
    func lose(_ reason: String) {
        guard case .open = state else { return }
        let failure = Failure(.disconnected, reason)
        state = .lost(failure)
        let calls = pending.sorted { $0.key < $1.key }.map(\.value) + queued.map(\.then)
        let waiters = jobs.removeAll()
        pending = [:]
        queued = []
        disconnect()
        for waiter in waiters where !isClosed { waiter(.failure(failure)) }
        for call in calls where !isClosed { call(.failure(failure)) }
        let handler = onLost
        onLost = nil
        handler?(reason)
    }

    var isClosed: Bool { if case .closed = state { true } else { false } }

    // MARK: Event loop

    /// Dispatches all pending events of the library.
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
        if let bus = unsafe bus, unsafe sd_bus_is_open(bus) <= 0 {
            lose("the D-Bus connection was closed")
        }
    }

    private func turnSoon() { loop.nextTurn { [weak self] in self?.turn() } }

    // MARK: Calls

    static let manager = "org.freedesktop.systemd1"
    static let root = "/org/freedesktop/systemd1"

    /// Calls a method with `words` as its first arguments. `read` returns nil for a malformed reply.
    func call<Value>(
        _ method: String, _ words: [String] = [], path: String = SystemdBus.root,
        interface: String = "\(SystemdBus.manager).Manager", timeout: UInt64 = Limits.callTimeout,
        more: (MessageBuilder) -> Void = { _ in }, read: @escaping (Reply) -> Value?,
        then: @escaping Completion<Value>
    ) {
        let then: Completion<Reply> = { result in
            let malformed = Failure(.malformed, "systemd sent a malformed reply to \(method)")
            then(result.flatMap { read($0).map { .success($0) } ?? .failure(malformed) })
        }
        if case .lost(let failure) = state { return failSoon(then, failure) }
        guard let bus = unsafe bus else { return }
        var message: OpaquePointer?
        let status = unsafe sd_bus_message_new_method_call(
            bus, &message, SystemdBus.manager, path, interface, method)
        let call = unsafe Call(message, timeout, then)
        let builder = unsafe MessageBuilder(message, status: status)
        for word in words { builder.text(word) }
        more(builder)
        guard builder.status >= 0 else { return failSoon(then, sending: builder.status) }
        queued.append(call)
        sendQueued()
    }

    private func failSoon(_ then: @escaping Completion<Reply>, sending status: Int32) {
        let kind: Failure.Kind =
            [-ENOTCONN, -ECONNRESET].contains(status) ? .disconnected : .malformed
        failSoon(
            then, Failure(kind, "cannot send a call to systemd: \(SystemdBus.text(of: status))"))
        turnSoon()
    }

    private func failSoon(_ then: @escaping Completion<Reply>, _ failure: Failure) {
        loop.nextTurn { if !self.isClosed { then(.failure(failure)) } }
    }

    private func sendQueued() {
        while pending.count < Limits.pendingCalls, let call = queued.popFirst() { send(call) }
        if queued.isEmpty { queued = [] }
    }

    private func send(_ call: Call) {
        lastCall += 1
        let handler = MessageHandler { [weak self, lastCall] in self?.complete(lastCall, $0) }
        let status = unsafe register(handler) { slot, context in
            unsafe sd_bus_call_async(
                bus, &slot, call.message, SystemdBus.dispatch, context, call.timeout)
        }
        guard status >= 0 else { return failSoon(call.then, sending: status) }
        pending[lastCall] = call.then
    }

    private func complete(_ number: Int, _ reply: Reply) {
        // While it closes, the library answers open calls itself; `lose` gives the better reason.
        guard let bus = unsafe bus, unsafe sd_bus_is_open(bus) > 0,
            let then = pending.removeValue(forKey: number)
        else { return }
        sendQueued()
        then(reply.failure.map { .failure($0) } ?? .success(reply))
    }

    /// Calls `onSignal` for each signal that matches `rule`. If the bus refuses the rule, the
    /// connection counts as lost, since signals would be missed.
    func match(_ rule: String, _ onSignal: @escaping (Reply) -> Void) {
        guard let bus = unsafe bus else { return }
        let refused = { [weak self] (reason: String) -> Void in
            self?.lose("cannot subscribe to systemd's signals: \(reason)")
        }
        let handler = MessageHandler { message in
            if let failure = message.failure { return refused(failure.description) }
            if message.isSignal { onSignal(message) }
        }
        let status = unsafe register(handler) { slot, context in
            unsafe sd_bus_add_match_async(
                bus, &slot, "type='signal',\(rule)", SystemdBus.dispatch, SystemdBus.dispatch,
                context)
        }
        if status < 0 { loop.nextTurn { refused(SystemdBus.text(of: status)) } }
    }

    /// Keeps `handler` alive for as long as the library may call it. Returns the status of `add`.
    private func register(
        _ handler: MessageHandler, _ add: (inout OpaquePointer?, UnsafeMutableRawPointer) -> Int32
    ) -> Int32 {
        var slot: OpaquePointer?
        let context = unsafe Unmanaged.passRetained(handler)
        let status = unsafe add(&slot, context.toOpaque())
        guard status >= 0 else {
            unsafe context.release()
            return status
        }
        unsafe _ = sd_bus_slot_set_destroy_callback(slot) {
            unsafe Unmanaged<MessageHandler>.fromOpaque($0!).release()
        }
        unsafe _ = sd_bus_slot_set_floating(slot, 1)
        unsafe _ = sd_bus_slot_unref(slot)
        turnSoon()
        return status
    }

    private static let dispatch: sd_bus_message_handler_t = { message, context, _ in
        unsafe Unmanaged<MessageHandler>.fromOpaque(context!).takeUnretainedValue()
            .handle(Reply(message))
        return 0
    }
}

/// A method call that has not been sent yet. It owns its message.
@safe private final class Call {
    let message: OpaquePointer?
    let timeout: UInt64
    let then: SystemdBus.Completion<Reply>

    init(
        _ message: OpaquePointer?, _ timeout: UInt64, _ then: @escaping SystemdBus.Completion<Reply>
    ) {
        unsafe self.message = unsafe message
        self.timeout = timeout
        self.then = then
    }

    deinit { unsafe _ = sd_bus_message_unref(message) }
}

private final class MessageHandler {
    let handle: (Reply) -> Void
    init(_ handle: @escaping (Reply) -> Void) { self.handle = handle }
}
