// Made by proto/generate from proto/machine.proto. Do not edit.

package import Base
package import CProtobuf
package import StoreWire

public enum JournalOrigin: RawRepresentable, Hashable, Sendable {
    /// The container's output, or that of a plain unit's processes.
    case application
    /// podman's errors, and the results of a health check.
    case runtime
    /// systemd's messages, and the routine output of podman and conmon.
    case system
    /// systemd's message that the kernel has killed a process of the unit for lack of memory.
    case outOfMemory
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .application
        case 1: self = .runtime
        case 2: self = .system
        case 3: self = .outOfMemory
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .application: 0
        case .runtime: 1
        case .system: 2
        case .outOfMemory: 3
        case .unrecognized(let number): number
        }
    }
}

package struct CallTicket: WireMessage {
    /// 32 random bytes.
    package var secret: [UInt8]
    /// The command and its arguments; empty for the user's shell. A name without a slash is looked
    /// up in PATH.
    package var arguments: [String]
    /// The value of TERM. If empty, no terminal is allocated, and standard output and standard
    /// error are separate.
    package var terminal: String
    /// For logs: the number of past lines to show.
    package var lines: UInt32
    /// For logs: keep streaming new entries.
    package var follow: Bool
    /// For logs: only entries since this time, in microseconds since 1970.
    package var sinceUs: UInt64
    /// For logs: each entry as a JSON object, in journalctl's format.
    package var json: Bool
    /// For a command in a container: USER[:GROUP], the working directory, and variables as
    /// NAME=VALUE.
    /// The defaults are the container's.
    package var user: String
    package var directory: String
    package var environment: [String]
    /// For logs: the output is a series of JournalEntry, each after its length in four bytes with
    /// the
    /// lowest first. A template then stands for its instances, and `lines` counts for each unit,
    /// with
    /// 2^32-1 for all. Without this field, the output is journalctl's.
    package var journal: JournalRequest?
    /// In place of `arguments` and `environment`, which may have a password: the SHA-256 of
    /// MachineCallRequest.command, in hex. Only for a machine with takes_secret_files
    /// (scheduler.proto).
    package var commandDigest: String

    package init() { self.init(secret: []) }

    package init(
        secret: [UInt8] = [],
        arguments: [String] = [],
        terminal: String = "",
        lines: UInt32 = 0,
        follow: Bool = false,
        sinceUs: UInt64 = 0,
        json: Bool = false,
        user: String = "",
        directory: String = "",
        environment: [String] = [],
        journal: JournalRequest? = nil,
        commandDigest: String = ""
    ) {
        self.secret = secret
        self.arguments = arguments
        self.terminal = terminal
        self.lines = lines
        self.follow = follow
        self.sinceUs = sinceUs
        self.json = json
        self.user = user
        self.directory = directory
        self.environment = environment
        self.journal = journal
        self.commandDigest = commandDigest
    }
}

extension CallTicket {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension CallTicket: @unsafe Packed {
    package static var name: StaticString { "CallTicket" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Machine__CallTicket>) {
        unsafe martlet__machine__call_ticket__init(raw)
    }

    package init(unpacking raw: Martlet__Machine__CallTicket) {
        self.init()
        secret = unsafe [UInt8](unpacking: raw.secret)
        arguments = unsafe Array(unpacking: raw.arguments, raw.n_arguments)
        terminal = unsafe String(unpacking: raw.terminal)
        lines = unsafe raw.lines
        follow = unsafe raw.follow != 0
        sinceUs = unsafe raw.since_us
        json = unsafe raw.json != 0
        user = unsafe String(unpacking: raw.user)
        directory = unsafe String(unpacking: raw.directory)
        environment = unsafe Array(unpacking: raw.environment, raw.n_environment)
        journal = unsafe JournalRequest?(unpacking: raw.journal)
        commandDigest = unsafe String(unpacking: raw.command_digest)
    }

    package func pack(into raw: inout Martlet__Machine__CallTicket, _ arena: MessageArena) {
        unsafe raw.secret = arena.copy(secret)
        unsafe raw.n_arguments = arguments.count
        unsafe raw.arguments = arena.copy(arguments)
        unsafe raw.terminal = arena.copy(terminal)
        unsafe raw.lines = lines
        unsafe raw.follow = follow ? 1 : 0
        unsafe raw.since_us = sinceUs
        unsafe raw.json = json ? 1 : 0
        unsafe raw.user = arena.copy(user)
        unsafe raw.directory = arena.copy(directory)
        unsafe raw.n_environment = environment.count
        unsafe raw.environment = arena.copy(environment)
        unsafe raw.journal = arena.copy(journal)
        unsafe raw.command_digest = arena.copy(commandDigest)
    }
}

package struct JournalRequest: WireMessage {
    /// With a namespace's ticket: the units' names up to "@" or the suffix. Empty for all.
    package var services: [String]
    /// Only entries before this time, in microseconds since 1970; 0 for no limit.
    package var untilUs: UInt64
    /// Only messages that match this PCRE2 pattern. One without capitals ignores case.
    package var pattern: String
    /// Also what systemd and podman have written.
    package var withSystem: Bool
    /// For a call that follows: begin after this JournalEntry.cursor, in place of the past lines.
    package var afterCursor: String
    /// The access log of the ingress, in place of the journal. A namespace's ticket opens the
    /// requests
    /// for its domains, and that of "martlet-haproxy.service" opens all. `lines` counts for all
    /// together.
    package var requests: RequestQuery?

    package init() { self.init(services: []) }

    package init(
        services: [String] = [],
        untilUs: UInt64 = 0,
        pattern: String = "",
        withSystem: Bool = false,
        afterCursor: String = "",
        requests: RequestQuery? = nil
    ) {
        self.services = services
        self.untilUs = untilUs
        self.pattern = pattern
        self.withSystem = withSystem
        self.afterCursor = afterCursor
        self.requests = requests
    }
}

extension JournalRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension JournalRequest: @unsafe Packed {
    package static var name: StaticString { "JournalRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Machine__JournalRequest>) {
        unsafe martlet__machine__journal_request__init(raw)
    }

    package init(unpacking raw: Martlet__Machine__JournalRequest) {
        self.init()
        services = unsafe Array(unpacking: raw.services, raw.n_services)
        untilUs = unsafe raw.until_us
        pattern = unsafe String(unpacking: raw.pattern)
        withSystem = unsafe raw.with_system != 0
        afterCursor = unsafe String(unpacking: raw.after_cursor)
        requests = unsafe RequestQuery?(unpacking: raw.requests)
    }

    package func pack(into raw: inout Martlet__Machine__JournalRequest, _ arena: MessageArena) {
        unsafe raw.n_services = services.count
        unsafe raw.services = arena.copy(services)
        unsafe raw.until_us = untilUs
        unsafe raw.pattern = arena.copy(pattern)
        unsafe raw.with_system = withSystem ? 1 : 0
        unsafe raw.after_cursor = arena.copy(afterCursor)
        unsafe raw.requests = arena.copy(requests)
    }
}

package struct RequestQuery: WireMessage {
    /// "HOST" or "HOST/PATH"; empty for all.
    package var domain: String

    package init() { self.init(domain: "") }

    package init(domain: String = "") {
        self.domain = domain
    }
}

extension RequestQuery {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension RequestQuery: @unsafe Packed {
    package static var name: StaticString { "RequestQuery" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Machine__RequestQuery>) {
        unsafe martlet__machine__request_query__init(raw)
    }

    package init(unpacking raw: Martlet__Machine__RequestQuery) {
        self.init()
        domain = unsafe String(unpacking: raw.domain)
    }

    package func pack(into raw: inout Martlet__Machine__RequestQuery, _ arena: MessageArena) {
        unsafe raw.domain = arena.copy(domain)
    }
}

/// An entry without a unit follows the past lines, and has only `cursor` and `has_units`.
package struct JournalEntry: WireMessage {
    package var unit: String
    package var timeUs: UInt64
    package var origin: JournalOrigin
    /// Without colours, and without the end of its last line.
    package var message: [UInt8]
    /// As journalctl names it, such as "systemd[1]".
    package var process: String
    /// With CallTicket.json: all fields of the entry, in journalctl's format.
    package var json: [UInt8]
    /// Set after the past lines.
    package var cursor: String
    /// The journal knows one of the units, whether or not a line has matched.
    package var hasUnits: Bool

    package init() { self.init(unit: "") }

    package init(
        unit: String = "",
        timeUs: UInt64 = 0,
        origin: JournalOrigin = JournalOrigin(rawValue: 0),
        message: [UInt8] = [],
        process: String = "",
        json: [UInt8] = [],
        cursor: String = "",
        hasUnits: Bool = false
    ) {
        self.unit = unit
        self.timeUs = timeUs
        self.origin = origin
        self.message = message
        self.process = process
        self.json = json
        self.cursor = cursor
        self.hasUnits = hasUnits
    }
}

extension JournalEntry {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension JournalEntry: @unsafe Packed {
    package static var name: StaticString { "JournalEntry" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Machine__JournalEntry>) {
        unsafe martlet__machine__journal_entry__init(raw)
    }

    package init(unpacking raw: Martlet__Machine__JournalEntry) {
        self.init()
        unit = unsafe String(unpacking: raw.unit)
        timeUs = unsafe raw.time_us
        origin = unsafe JournalOrigin(rawValue: Int32(bitPattern: raw.origin.rawValue))
        message = unsafe [UInt8](unpacking: raw.message)
        process = unsafe String(unpacking: raw.process)
        json = unsafe [UInt8](unpacking: raw.json)
        cursor = unsafe String(unpacking: raw.cursor)
        hasUnits = unsafe raw.has_units != 0
    }

    package func pack(into raw: inout Martlet__Machine__JournalEntry, _ arena: MessageArena) {
        unsafe raw.unit = arena.copy(unit)
        unsafe raw.time_us = timeUs
        unsafe raw.origin = .init(rawValue: UInt32(bitPattern: origin.rawValue))
        unsafe raw.message = arena.copy(message)
        unsafe raw.process = arena.copy(process)
        unsafe raw.json = arena.copy(json)
        unsafe raw.cursor = arena.copy(cursor)
        unsafe raw.has_units = hasUnits ? 1 : 0
    }
}

package struct Window: WireMessage {
    package var columns: UInt32
    package var rows: UInt32

    package init() { self.init(columns: 0) }

    package init(columns: UInt32 = 0, rows: UInt32 = 0) {
        self.columns = columns
        self.rows = rows
    }
}

extension Window {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension Window: @unsafe Packed {
    package static var name: StaticString { "Window" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Machine__Window>) {
        unsafe martlet__machine__window__init(raw)
    }

    package init(unpacking raw: Martlet__Machine__Window) {
        self.init()
        columns = unsafe raw.columns
        rows = unsafe raw.rows
    }

    package func pack(into raw: inout Martlet__Machine__Window, _ arena: MessageArena) {
        unsafe raw.columns = columns
        unsafe raw.rows = rows
    }
}

package struct MachineCallRequest: WireMessage {
    /// The ticket's key.
    package var key: [UInt8]
    package var secret: [UInt8]
    /// The size of the terminal, if there is one.
    package var window: Window?
    /// A CallTicket with the `arguments`, the `environment`, and a random `secret` of its own.
    package var command: [UInt8]

    package init() { self.init(key: []) }

    package init(
        key: [UInt8] = [], secret: [UInt8] = [], window: Window? = nil, command: [UInt8] = []
    ) {
        self.key = key
        self.secret = secret
        self.window = window
        self.command = command
    }
}

extension MachineCallRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension MachineCallRequest: @unsafe Packed {
    package static var name: StaticString { "MachineCallRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Machine__MachineCallRequest>) {
        unsafe martlet__machine__machine_call_request__init(raw)
    }

    package init(unpacking raw: Martlet__Machine__MachineCallRequest) {
        self.init()
        key = unsafe [UInt8](unpacking: raw.key)
        secret = unsafe [UInt8](unpacking: raw.secret)
        window = unsafe Window?(unpacking: raw.window)
        command = unsafe [UInt8](unpacking: raw.command)
    }

    package func pack(into raw: inout Martlet__Machine__MachineCallRequest, _ arena: MessageArena) {
        unsafe raw.key = arena.copy(key)
        unsafe raw.secret = arena.copy(secret)
        unsafe raw.window = arena.copy(window)
        unsafe raw.command = arena.copy(command)
    }
}

/// Sent in STREAM frames.
package struct MachineOutput: WireMessage {
    package var output: [UInt8]
    package var errors: [UInt8]

    package init() { self.init(output: []) }

    package init(output: [UInt8] = [], errors: [UInt8] = []) {
        self.output = output
        self.errors = errors
    }
}

extension MachineOutput {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension MachineOutput: @unsafe Packed {
    package static var name: StaticString { "MachineOutput" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Machine__MachineOutput>) {
        unsafe martlet__machine__machine_output__init(raw)
    }

    package init(unpacking raw: Martlet__Machine__MachineOutput) {
        self.init()
        output = unsafe [UInt8](unpacking: raw.output)
        errors = unsafe [UInt8](unpacking: raw.errors)
    }

    package func pack(into raw: inout Martlet__Machine__MachineOutput, _ arena: MessageArena) {
        unsafe raw.output = arena.copy(output)
        unsafe raw.errors = arena.copy(errors)
    }
}

/// The result of the command.
package struct MachineCallResponse: WireMessage {
    /// The exit code, or 128 plus the signal number, as in shells.
    package var code: UInt32

    package init() { self.init(code: 0) }

    package init(code: UInt32 = 0) {
        self.code = code
    }
}

extension MachineCallResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension MachineCallResponse: @unsafe Packed {
    package static var name: StaticString { "MachineCallResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Machine__MachineCallResponse>) {
        unsafe martlet__machine__machine_call_response__init(raw)
    }

    package init(unpacking raw: Martlet__Machine__MachineCallResponse) {
        self.init()
        code = unsafe raw.code
    }

    package func pack(
        into raw: inout Martlet__Machine__MachineCallResponse, _ arena: MessageArena
    ) {
        unsafe raw.code = code
    }
}

package struct MachineInputRequest: WireMessage {
    /// The number of the MACHINE_CALL on this connection.
    package var call: UInt32
    package var bytes: [UInt8]
    /// End of input.
    package var end: Bool
    /// The terminal's new size.
    package var window: Window?
    /// A signal for the command and the processes it started: 2 for Ctrl-C without a terminal.
    package var signal: UInt32

    package init() { self.init(call: 0) }

    package init(
        call: UInt32 = 0,
        bytes: [UInt8] = [],
        end: Bool = false,
        window: Window? = nil,
        signal: UInt32 = 0
    ) {
        self.call = call
        self.bytes = bytes
        self.end = end
        self.window = window
        self.signal = signal
    }
}

extension MachineInputRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension MachineInputRequest: @unsafe Packed {
    package static var name: StaticString { "MachineInputRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Machine__MachineInputRequest>) {
        unsafe martlet__machine__machine_input_request__init(raw)
    }

    package init(unpacking raw: Martlet__Machine__MachineInputRequest) {
        self.init()
        call = unsafe raw.call
        bytes = unsafe [UInt8](unpacking: raw.bytes)
        end = unsafe raw.end != 0
        window = unsafe Window?(unpacking: raw.window)
        signal = unsafe raw.signal
    }

    package func pack(
        into raw: inout Martlet__Machine__MachineInputRequest, _ arena: MessageArena
    ) {
        unsafe raw.call = call
        unsafe raw.bytes = arena.copy(bytes)
        unsafe raw.end = end ? 1 : 0
        unsafe raw.window = arena.copy(window)
        unsafe raw.signal = signal
    }
}

package struct MachineInputResponse: WireMessage {

    package init() {}
}

extension MachineInputResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension MachineInputResponse: @unsafe Packed {
    package static var name: StaticString { "MachineInputResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Machine__MachineInputResponse>) {
        unsafe martlet__machine__machine_input_response__init(raw)
    }

    package init(unpacking raw: Martlet__Machine__MachineInputResponse) {
        self.init()
    }

    package func pack(
        into raw: inout Martlet__Machine__MachineInputResponse, _ arena: MessageArena
    ) {
    }
}

/// Reads the machine's identity and load. Allowed for any client that can connect.
package struct MachineStatusRequest: WireMessage {
    /// With TLS, this needs the certificate of a user or a member. Error: NOT_PERMITTED.
    package var usage: UsageRequest?

    package init() { self.init(usage: nil) }

    package init(usage: UsageRequest? = nil) {
        self.usage = usage
    }
}

extension MachineStatusRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension MachineStatusRequest: @unsafe Packed {
    package static var name: StaticString { "MachineStatusRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Machine__MachineStatusRequest>) {
        unsafe martlet__machine__machine_status_request__init(raw)
    }

    package init(unpacking raw: Martlet__Machine__MachineStatusRequest) {
        self.init()
        usage = unsafe UsageRequest?(unpacking: raw.usage)
    }

    package func pack(
        into raw: inout Martlet__Machine__MachineStatusRequest, _ arena: MessageArena
    ) {
        unsafe raw.usage = arena.copy(usage)
    }
}

package struct UsageRequest: WireMessage {
    /// Only the units whose names begin with this.
    package var prefix: String
    /// How far back the history goes, and the minutes that make one of its points; 0 for none.
    package var minutes: UInt32
    package var stepMinutes: UInt32
    /// Also the recent requests for the domains of the namespace that `prefix` is, with its colon.
    package var withDomains: Bool

    package init() { self.init(prefix: "") }

    package init(
        prefix: String = "", minutes: UInt32 = 0, stepMinutes: UInt32 = 0, withDomains: Bool = false
    ) {
        self.prefix = prefix
        self.minutes = minutes
        self.stepMinutes = stepMinutes
        self.withDomains = withDomains
    }
}

extension UsageRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension UsageRequest: @unsafe Packed {
    package static var name: StaticString { "UsageRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Machine__UsageRequest>) {
        unsafe martlet__machine__usage_request__init(raw)
    }

    package init(unpacking raw: Martlet__Machine__UsageRequest) {
        self.init()
        prefix = unsafe String(unpacking: raw.prefix)
        minutes = unsafe raw.minutes
        stepMinutes = unsafe raw.step_minutes
        withDomains = unsafe raw.with_domains != 0
    }

    package func pack(into raw: inout Martlet__Machine__UsageRequest, _ arena: MessageArena) {
        unsafe raw.prefix = arena.copy(prefix)
        unsafe raw.minutes = minutes
        unsafe raw.step_minutes = stepMinutes
        unsafe raw.with_domains = withDomains ? 1 : 0
    }
}

/// What a unit uses.
package struct UnitUsage: WireMessage {
    package var unit: String
    /// A point has seven numbers of four bytes, with the lowest byte first: its first minute since
    /// 1970, millionths of a core, KiB of memory at the most, and the bytes per second that were
    /// received, sent, read and written. `current` is one point, or empty if the unit has no
    /// processes.
    package var current: [UInt8]
    package var history: [UInt8]
    /// Millionths of a core, and bytes; 0 for no limit.
    package var cpuLimit: UInt64
    package var memoryLimit: UInt64
    /// It has a network of its own, and the kernel counts its disk traffic.
    package var hasNetwork: Bool
    package var hasDisk: Bool
    /// Its processes that were killed for lack of memory, since the scheduler began to watch it
    /// here.
    package var oomKills: UInt32

    package init() { self.init(unit: "") }

    package init(
        unit: String = "",
        current: [UInt8] = [],
        history: [UInt8] = [],
        cpuLimit: UInt64 = 0,
        memoryLimit: UInt64 = 0,
        hasNetwork: Bool = false,
        hasDisk: Bool = false,
        oomKills: UInt32 = 0
    ) {
        self.unit = unit
        self.current = current
        self.history = history
        self.cpuLimit = cpuLimit
        self.memoryLimit = memoryLimit
        self.hasNetwork = hasNetwork
        self.hasDisk = hasDisk
        self.oomKills = oomKills
    }
}

extension UnitUsage {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension UnitUsage: @unsafe Packed {
    package static var name: StaticString { "UnitUsage" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Machine__UnitUsage>) {
        unsafe martlet__machine__unit_usage__init(raw)
    }

    package init(unpacking raw: Martlet__Machine__UnitUsage) {
        self.init()
        unit = unsafe String(unpacking: raw.unit)
        current = unsafe [UInt8](unpacking: raw.current)
        history = unsafe [UInt8](unpacking: raw.history)
        cpuLimit = unsafe raw.cpu_limit
        memoryLimit = unsafe raw.memory_limit
        hasNetwork = unsafe raw.has_network != 0
        hasDisk = unsafe raw.has_disk != 0
        oomKills = unsafe raw.oom_kills
    }

    package func pack(into raw: inout Martlet__Machine__UnitUsage, _ arena: MessageArena) {
        unsafe raw.unit = arena.copy(unit)
        unsafe raw.current = arena.copy(current)
        unsafe raw.history = arena.copy(history)
        unsafe raw.cpu_limit = cpuLimit
        unsafe raw.memory_limit = memoryLimit
        unsafe raw.has_network = hasNetwork ? 1 : 0
        unsafe raw.has_disk = hasDisk ? 1 : 0
        unsafe raw.oom_kills = oomKills
    }
}

/// It is also the file ".usage" in the scheduler's data directory, with only names and histories.
package struct MachineUsage: WireMessage {
    package var units: [UnitUsage]
    package var domains: [DomainTraffic]

    package init() { self.init(units: []) }

    package init(units: [UnitUsage] = [], domains: [DomainTraffic] = []) {
        self.units = units
        self.domains = domains
    }
}

extension MachineUsage {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension MachineUsage: @unsafe Packed {
    package static var name: StaticString { "MachineUsage" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Machine__MachineUsage>) {
        unsafe martlet__machine__machine_usage__init(raw)
    }

    package init(unpacking raw: Martlet__Machine__MachineUsage) {
        self.init()
        units = unsafe Array(unpacking: raw.units, raw.n_units)
        domains = unsafe Array(unpacking: raw.domains, raw.n_domains)
    }

    package func pack(into raw: inout Martlet__Machine__MachineUsage, _ arena: MessageArena) {
        unsafe raw.n_units = units.count
        unsafe raw.units = arena.copy(units)
        unsafe raw.n_domains = domains.count
        unsafe raw.domains = arena.copy(domains)
    }
}

package struct RequestCounts: WireMessage {
    /// By the first digit of the status. Index 0 has those that got no answer.
    package var statuses: [Int64]
    /// By the time until the response began: up to 5, 25, 100, 250, 500, 1,000, 2,500 and 10,000
    /// ms,
    /// and longer. Each request is in one of them at most.
    package var latencies: [Int64]
    package var latencySumMs: UInt64

    package init() { self.init(statuses: []) }

    package init(statuses: [Int64] = [], latencies: [Int64] = [], latencySumMs: UInt64 = 0) {
        self.statuses = statuses
        self.latencies = latencies
        self.latencySumMs = latencySumMs
    }
}

extension RequestCounts {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension RequestCounts: @unsafe Packed {
    package static var name: StaticString { "RequestCounts" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Machine__RequestCounts>) {
        unsafe martlet__machine__request_counts__init(raw)
    }

    package init(unpacking raw: Martlet__Machine__RequestCounts) {
        self.init()
        statuses = unsafe Array(unpacking: raw.statuses, raw.n_statuses)
        latencies = unsafe Array(unpacking: raw.latencies, raw.n_latencies)
        latencySumMs = unsafe raw.latency_sum_ms
    }

    package func pack(into raw: inout Martlet__Machine__RequestCounts, _ arena: MessageArena) {
        unsafe raw.n_statuses = statuses.count
        unsafe raw.statuses = arena.copy(statuses)
        unsafe raw.n_latencies = latencies.count
        unsafe raw.latencies = arena.copy(latencies)
        unsafe raw.latency_sum_ms = latencySumMs
    }
}

/// The requests that one ingress machine has had for a domain.
package struct DomainTraffic: WireMessage {
    /// "HOST/PATH". Empty for the requests that belong to no domain.
    package var domain: String
    package var namespace: String
    /// Since the machine has booted, and in the last five minutes.
    package var total: RequestCounts?
    package var recent: RequestCounts?

    package init() { self.init(domain: "") }

    package init(
        domain: String = "",
        namespace: String = "",
        total: RequestCounts? = nil,
        recent: RequestCounts? = nil
    ) {
        self.domain = domain
        self.namespace = namespace
        self.total = total
        self.recent = recent
    }
}

extension DomainTraffic {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension DomainTraffic: @unsafe Packed {
    package static var name: StaticString { "DomainTraffic" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Machine__DomainTraffic>) {
        unsafe martlet__machine__domain_traffic__init(raw)
    }

    package init(unpacking raw: Martlet__Machine__DomainTraffic) {
        self.init()
        domain = unsafe String(unpacking: raw.domain)
        namespace = unsafe String(unpacking: raw.namespace_)
        total = unsafe RequestCounts?(unpacking: raw.total)
        recent = unsafe RequestCounts?(unpacking: raw.recent)
    }

    package func pack(into raw: inout Martlet__Machine__DomainTraffic, _ arena: MessageArena) {
        unsafe raw.domain = arena.copy(domain)
        unsafe raw.namespace_ = arena.copy(namespace)
        unsafe raw.total = arena.copy(total)
        unsafe raw.recent = arena.copy(recent)
    }
}

/// The file "/run/martlet-requests/traffic", which the ingress daemon writes and the scheduler
/// reads.
package struct MachineTraffic: WireMessage {
    package var domains: [DomainTraffic]
    /// The lines that the access log has lost.
    package var droppedLines: UInt64
    /// When it was written, in microseconds since 1970.
    package var timeUs: UInt64

    package init() { self.init(domains: []) }

    package init(domains: [DomainTraffic] = [], droppedLines: UInt64 = 0, timeUs: UInt64 = 0) {
        self.domains = domains
        self.droppedLines = droppedLines
        self.timeUs = timeUs
    }
}

extension MachineTraffic {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension MachineTraffic: @unsafe Packed {
    package static var name: StaticString { "MachineTraffic" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Machine__MachineTraffic>) {
        unsafe martlet__machine__machine_traffic__init(raw)
    }

    package init(unpacking raw: Martlet__Machine__MachineTraffic) {
        self.init()
        domains = unsafe Array(unpacking: raw.domains, raw.n_domains)
        droppedLines = unsafe raw.dropped_lines
        timeUs = unsafe raw.time_us
    }

    package func pack(into raw: inout Martlet__Machine__MachineTraffic, _ arena: MessageArena) {
        unsafe raw.n_domains = domains.count
        unsafe raw.domains = arena.copy(domains)
        unsafe raw.dropped_lines = droppedLines
        unsafe raw.time_us = timeUs
    }
}

package struct MachineStatusResponse: WireMessage {
    package var machine: String
    /// As in its MachineRecord.
    package var boot: String
    package var version: String
    /// The one-minute load average, in hundredths.
    package var load: UInt32
    /// Bytes.
    package var memory: UInt64
    package var memoryAvailable: UInt64
    package var uptimeSeconds: UInt64
    /// Pressure stall information: the share of the last ten seconds in which some task waited for
    /// CPU or for memory, in hundredths of a percent.
    package var processorPressure: UInt32
    package var memoryPressure: UInt32
    /// If it was requested. Older schedulers send none.
    package var usage: MachineUsage?

    package init() { self.init(machine: "") }

    package init(
        machine: String = "",
        boot: String = "",
        version: String = "",
        load: UInt32 = 0,
        memory: UInt64 = 0,
        memoryAvailable: UInt64 = 0,
        uptimeSeconds: UInt64 = 0,
        processorPressure: UInt32 = 0,
        memoryPressure: UInt32 = 0,
        usage: MachineUsage? = nil
    ) {
        self.machine = machine
        self.boot = boot
        self.version = version
        self.load = load
        self.memory = memory
        self.memoryAvailable = memoryAvailable
        self.uptimeSeconds = uptimeSeconds
        self.processorPressure = processorPressure
        self.memoryPressure = memoryPressure
        self.usage = usage
    }
}

extension MachineStatusResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension MachineStatusResponse: @unsafe Packed {
    package static var name: StaticString { "MachineStatusResponse" }
    package static func start(
        _ raw: UnsafeMutablePointer<Martlet__Machine__MachineStatusResponse>
    ) {
        unsafe martlet__machine__machine_status_response__init(raw)
    }

    package init(unpacking raw: Martlet__Machine__MachineStatusResponse) {
        self.init()
        machine = unsafe String(unpacking: raw.machine)
        boot = unsafe String(unpacking: raw.boot)
        version = unsafe String(unpacking: raw.version)
        load = unsafe raw.load
        memory = unsafe raw.memory
        memoryAvailable = unsafe raw.memory_available
        uptimeSeconds = unsafe raw.uptime_seconds
        processorPressure = unsafe raw.processor_pressure
        memoryPressure = unsafe raw.memory_pressure
        usage = unsafe MachineUsage?(unpacking: raw.usage)
    }

    package func pack(
        into raw: inout Martlet__Machine__MachineStatusResponse, _ arena: MessageArena
    ) {
        unsafe raw.machine = arena.copy(machine)
        unsafe raw.boot = arena.copy(boot)
        unsafe raw.version = arena.copy(version)
        unsafe raw.load = load
        unsafe raw.memory = memory
        unsafe raw.memory_available = memoryAvailable
        unsafe raw.uptime_seconds = uptimeSeconds
        unsafe raw.processor_pressure = processorPressure
        unsafe raw.memory_pressure = memoryPressure
        unsafe raw.usage = arena.copy(usage)
    }
}

/// Asks this machine to probe another one, so that a machine counts as lost only if others cannot
/// reach it either.
package struct MachineReachRequest: WireMessage {
    /// The other machine's address.
    package var address: String
    /// The name that it must report.
    package var machine: String
    /// Only open a TCP connection, to any of its ports.
    package var connectOnly: Bool

    package init() { self.init(address: "") }

    package init(address: String = "", machine: String = "", connectOnly: Bool = false) {
        self.address = address
        self.machine = machine
        self.connectOnly = connectOnly
    }
}

extension MachineReachRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension MachineReachRequest: @unsafe Packed {
    package static var name: StaticString { "MachineReachRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Machine__MachineReachRequest>) {
        unsafe martlet__machine__machine_reach_request__init(raw)
    }

    package init(unpacking raw: Martlet__Machine__MachineReachRequest) {
        self.init()
        address = unsafe String(unpacking: raw.address)
        machine = unsafe String(unpacking: raw.machine)
        connectOnly = unsafe raw.connect_only != 0
    }

    package func pack(
        into raw: inout Martlet__Machine__MachineReachRequest, _ arena: MessageArena
    ) {
        unsafe raw.address = arena.copy(address)
        unsafe raw.machine = arena.copy(machine)
        unsafe raw.connect_only = connectOnly ? 1 : 0
    }
}

package struct MachineReachResponse: WireMessage {
    package var reached: Bool

    package init() { self.init(reached: false) }

    package init(reached: Bool = false) {
        self.reached = reached
    }
}

extension MachineReachResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension MachineReachResponse: @unsafe Packed {
    package static var name: StaticString { "MachineReachResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Machine__MachineReachResponse>) {
        unsafe martlet__machine__machine_reach_response__init(raw)
    }

    package init(unpacking raw: Martlet__Machine__MachineReachResponse) {
        self.init()
        reached = unsafe raw.reached != 0
    }

    package func pack(
        into raw: inout Martlet__Machine__MachineReachResponse, _ arena: MessageArena
    ) {
        unsafe raw.reached = reached ? 1 : 0
    }
}

/// Collects the machine's part of a support bundle. Allowed only for a client certificate with the
/// common name "root". Errors: NOT_PERMITTED; OVERLOADED while another collection runs.
package struct MachineDiagnosticsRequest: WireMessage {
    /// Only log entries of so many past seconds.
    package var logSeconds: UInt64
    /// The machine responds after this long with what it has.
    package var timeoutSeconds: UInt32

    package init() { self.init(logSeconds: 0) }

    package init(logSeconds: UInt64 = 0, timeoutSeconds: UInt32 = 0) {
        self.logSeconds = logSeconds
        self.timeoutSeconds = timeoutSeconds
    }
}

extension MachineDiagnosticsRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension MachineDiagnosticsRequest: @unsafe Packed {
    package static var name: StaticString { "MachineDiagnosticsRequest" }
    package static func start(
        _ raw: UnsafeMutablePointer<Martlet__Machine__MachineDiagnosticsRequest>
    ) {
        unsafe martlet__machine__machine_diagnostics_request__init(raw)
    }

    package init(unpacking raw: Martlet__Machine__MachineDiagnosticsRequest) {
        self.init()
        logSeconds = unsafe raw.log_seconds
        timeoutSeconds = unsafe raw.timeout_seconds
    }

    package func pack(
        into raw: inout Martlet__Machine__MachineDiagnosticsRequest, _ arena: MessageArena
    ) {
        unsafe raw.log_seconds = logSeconds
        unsafe raw.timeout_seconds = timeoutSeconds
    }
}

package struct DiagnosticFile: WireMessage {
    /// A relative path, such as "logs/martlet-store.log".
    package var name: String
    /// Text, from which the secrets that the machine knows have been removed.
    package var content: [UInt8]
    /// What is missing from the content, and why; human-readable. Empty if nothing is.
    package var omission: String

    package init() { self.init(name: "") }

    package init(name: String = "", content: [UInt8] = [], omission: String = "") {
        self.name = name
        self.content = content
        self.omission = omission
    }
}

extension DiagnosticFile {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension DiagnosticFile: @unsafe Packed {
    package static var name: StaticString { "DiagnosticFile" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Machine__DiagnosticFile>) {
        unsafe martlet__machine__diagnostic_file__init(raw)
    }

    package init(unpacking raw: Martlet__Machine__DiagnosticFile) {
        self.init()
        name = unsafe String(unpacking: raw.name)
        content = unsafe [UInt8](unpacking: raw.content)
        omission = unsafe String(unpacking: raw.omission)
    }

    package func pack(into raw: inout Martlet__Machine__DiagnosticFile, _ arena: MessageArena) {
        unsafe raw.name = arena.copy(name)
        unsafe raw.content = arena.copy(content)
        unsafe raw.omission = arena.copy(omission)
    }
}

package struct MachineDiagnosticsResponse: WireMessage {
    package var machine: String
    package var files: [DiagnosticFile]

    package init() { self.init(machine: "") }

    package init(machine: String = "", files: [DiagnosticFile] = []) {
        self.machine = machine
        self.files = files
    }
}

extension MachineDiagnosticsResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension MachineDiagnosticsResponse: @unsafe Packed {
    package static var name: StaticString { "MachineDiagnosticsResponse" }
    package static func start(
        _ raw: UnsafeMutablePointer<Martlet__Machine__MachineDiagnosticsResponse>
    ) {
        unsafe martlet__machine__machine_diagnostics_response__init(raw)
    }

    package init(unpacking raw: Martlet__Machine__MachineDiagnosticsResponse) {
        self.init()
        machine = unsafe String(unpacking: raw.machine)
        files = unsafe Array(unpacking: raw.files, raw.n_files)
    }

    package func pack(
        into raw: inout Martlet__Machine__MachineDiagnosticsResponse, _ arena: MessageArena
    ) {
        unsafe raw.machine = arena.copy(machine)
        unsafe raw.n_files = files.count
        unsafe raw.files = arena.copy(files)
    }
}

/// Asks a member to connect to a Martlet port of one of the cluster's machines, for a client that
/// cannot reach it. It needs a client certificate, but no ticket and no quorum. The call proceeds
/// like MACHINE_CALL: the first frame is empty and means that the connection is open, `output` has
/// the bytes from the machine, and MACHINE_INPUT carries the bytes to it. The client speaks TLS
/// with
/// the machine through the tunnel.
/// Errors: NOT_PERMITTED for this client or address; OVERLOADED; NO_LEADER if the member cannot
/// connect, with the cause as the message.
package struct MachineTunnelRequest: WireMessage {
    /// HOST:PORT.
    package var address: String
    /// How long the member may try to connect.
    package var timeoutMs: UInt32

    package init() { self.init(address: "") }

    package init(address: String = "", timeoutMs: UInt32 = 0) {
        self.address = address
        self.timeoutMs = timeoutMs
    }
}

extension MachineTunnelRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension MachineTunnelRequest: @unsafe Packed {
    package static var name: StaticString { "MachineTunnelRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Machine__MachineTunnelRequest>) {
        unsafe martlet__machine__machine_tunnel_request__init(raw)
    }

    package init(unpacking raw: Martlet__Machine__MachineTunnelRequest) {
        self.init()
        address = unsafe String(unpacking: raw.address)
        timeoutMs = unsafe raw.timeout_ms
    }

    package func pack(
        into raw: inout Martlet__Machine__MachineTunnelRequest, _ arena: MessageArena
    ) {
        unsafe raw.address = arena.copy(address)
        unsafe raw.timeout_ms = timeoutMs
    }
}
