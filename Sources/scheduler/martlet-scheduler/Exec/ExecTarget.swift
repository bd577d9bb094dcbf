import Base
import CLinux
import Daemon
import Glibc
import VolumeFiles
import Wire

/// The command of an exec session and where it runs. It is passed to `ExecSupervisor` and `ExecHelper` as
/// arguments, and has the /proc and cgroup helpers that both use.
struct ExecTarget {
    private(set) var process: Int32 = 0
    private(set) var group = ""
    private(set) var hasTerminal = false
    private(set) var command: [String] = []
    /// The unit is a Quadlet file. Until its container runs, its main process is root's on the machine.
    var needsContainer = false

    init(process: Int32 = 0, group: String = "", hasTerminal: Bool, command: [String]) {
        self.process = process
        self.group = group
        self.hasTerminal = hasTerminal
        self.command = command
    }

    /// Parses the output of `words`.
    init(_ words: ArraySlice<String>) {
        let words = Array(words)
        guard words.count > 3 else {
            command = ["false"]
            return
        }
        process = Int32(words[0]) ?? 0
        group = words[1]
        hasTerminal = words[2] == "tty"
        command = Array(words[3...])
        needsContainer = Environment.own([Self.containerVariable])[Self.containerVariable] != nil
    }

    var arguments: [String] { ["\(process)", group, hasTerminal ? "tty" : "pipes"] + command }

    /// Whether the command runs in a unit rather than on the host.
    var isUnit: Bool { process > 0 }

    private static let optionsVariable = "MARTLET_CALL"
    private static let containerVariable = "MARTLET_NEEDS_CONTAINER"

    /// The supervisor's variables. They carry the ticket's options for a container.
    func environment(for ticket: CallTicket) -> [String] {
        let options = CallTicket(
            terminal: ticket.terminal, user: ticket.user, directory: ticket.directory,
            environment: ticket.environment)
        let flags = needsContainer ? ["\(ExecTarget.containerVariable)=1"] : []
        return flags + (hasTerminal ? ["TERM=\(ticket.terminal)"] : [])
            + (isUnit ? ["\(ExecTarget.optionsVariable)=\(Base64.encode(options.encoded))"] : [])
    }

    /// A daemon of an earlier release passes none.
    private var options: CallTicket {
        let name = ExecTarget.optionsVariable
        let bytes = Environment.own([name])[name].flatMap(Base64.decode) ?? []
        var ticket = (try? CallTicket(decoding: bytes.span)) ?? CallTicket()
        if hasTerminal, ticket.terminal.isEmpty { ticket.terminal = "xterm" }
        return ticket
    }

    /// Nil unless the unit runs one.
    var container: UnitContainer? {
        UnitContainer(inCgroup: String(cgroup[..<(cgroup.lastIndex(of: "/") ?? cgroup.endIndex)]))
    }

    /// Makes the command run in the container. Its runtime applies the namespaces, the user and the
    /// system call filter; it is started beside the container's monitor.
    mutating func enter(_ container: UnitContainer) throws {
        command = try container.prepare(command, options)
        process = container.monitor
    }

    /// Whether the reader of standard output has gone.
    static var isClientGone: Bool {
        var line = pollfd(fd: 1, events: 0, revents: 0)
        return unsafe poll(&line, 1, 0) > 0
            && line.revents & Int16(POLLERR | POLLHUP | POLLNVAL) != 0
    }

    // MARK: Namespaces

    /// The namespaces that a process can join directly; clone(2).
    private static let namespaces: [(name: String, flag: Int32)] = [
        ("user", 0x1000_0000), ("mnt", 0x0002_0000), ("net", 0x4000_0000), ("ipc", 0x0800_0000),
        ("uts", 0x0400_0000), ("cgroup", 0x0200_0000),
    ]

    static func isSame(_ kind: String, _ process: Int32) -> Bool {
        var own = stat()
        var other = stat()
        guard unsafe stat("/proc/self/ns/\(kind)", &own) == 0,
            unsafe stat("/proc/\(process)/ns/\(kind)", &other) == 0
        else { return false }
        return own.st_ino == other.st_ino && own.st_dev == other.st_dev
    }

    /// The flags of the namespaces in which the unit differs from this process.
    var namespacesToJoin: Int32 {
        ExecTarget.namespaces.filter { !ExecTarget.isSame($0.name, process) }.reduce(0) {
            $0 | $1.flag
        }
    }

    /// Joins the unit's PID namespace. This affects only children of this process.
    func joinPIDNamespace() {
        guard !ExecTarget.isSame("pid", process) else { return }
        let descriptor = martlet_process(process)
        _ = martlet_join(descriptor, 0x2000_0000)
        close(descriptor)
    }

    // MARK: Cgroups

    var cgroup: String { ControlGroup.root + group }

    static var ownCgroup: String { ControlGroup.root + ProcessFacts.controlGroup }

    static func processes(in cgroup: String) -> [Int32] {
        String(decoding: read(cgroup + "/cgroup.procs", in: AT_FDCWD), as: UTF8.self)
            .split(separator: "\n").compactMap { Int32($0) }.filter { $0 > 0 }
    }

    // MARK: Files

    static func read(_ path: String, in folder: Int32) -> [UInt8] {
        let descriptor = unsafe openat(folder, path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return [] }
        defer { close(descriptor) }
        var all: [UInt8] = []
        var block = [UInt8](repeating: 0, count: 65_536)
        while true {
            let count = unsafe Glibc.read(descriptor, &block, block.count)
            guard count > 0 else { return all }
            all += block[..<count]
        }
    }

    static func write(_ text: String, to path: String) -> Bool {
        let descriptor = unsafe open(path, O_WRONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        let bytes = Array(text.utf8)
        return unsafe Glibc.write(descriptor, bytes, bytes.count) == bytes.count
    }

    /// Prints the message and `errno` to standard error, and returns `code`.
    static func printError(_ what: String, _ code: Int32) -> Int32 {
        let why = unsafe String(cString: strerror(errno))
        return fail("\(what): \(why.prefix(1).lowercased())\(why.dropFirst())", code)
    }

    /// Prints the message to standard error, and returns `code`.
    static func fail(_ message: String, _ code: Int32) -> Int32 {
        let line = Array("martlet: \(message)\n".utf8)
        unsafe _ = Glibc.write(2, line, line.count)
        return code
    }
}
