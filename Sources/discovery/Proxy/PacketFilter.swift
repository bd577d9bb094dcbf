internal import CNFT
package import EventLoop
internal import Glibc

/// The kernel's packet filter, for connections that need nobody in between. A thread of its own speaks
/// with it, as that may take milliseconds where others have many rules.
package final class PacketFilter {
    private let worker: Worker<Library>

    package init(on loop: Loop) {
        worker = Worker(on: loop, name: "filter") { Library() }
    }

    /// All of the commands of nft(8) hold from one moment on, or none does, and it is said why.
    package func run(_ commands: String, then: @escaping (_ complaint: String?) -> Void) {
        worker.perform({ $0.run(commands) }, then: then)
    }

    /// The last commands. Before them addresses of the loopback are kept in again, if that was so before us:
    /// when `isOpener`, or when the kernel takes `question`.
    package func end(_ commands: String, isOpener: Bool, or question: String) {
        worker.perform(
            {
                if isOpener || $0.run(question) == nil { _ = PacketFilter.letLoopbackPass(false) }
                _ = $0.run(commands)
            }, then: {})
    }

    /// One end of a flow over IPv4.
    package typealias FlowEnd = (address: UInt32, port: UInt16)
    /// Takes where a flow's sender sends, where the kernel delivers that, and whether it is a TCP
    /// connection that has had an answer.
    package typealias FlowTest =
        @Sendable (_ destination: FlowEnd, _ target: FlowEnd, _ isEstablished: Bool) -> Bool

    /// Deletes tracked flows, so that the rules decide again about their next packet.
    package func forget(where isStale: @escaping FlowTest, then: @escaping (_ isDone: Bool) -> Void)
    {
        worker.perform({ _ in FlowSweep(isStale).run() }, then: then)
    }

    /// Deletes the UDP flows that are delivered to this IPv4 address.
    package func forget(_ address: SocketAddress) {
        guard address.octets.count == 4 else { return }
        let gone = (address.octets.reduce(UInt32(0)) { $0 << 8 | UInt32($1) }, address.port)
        forget(where: { $1 == gone && !$2 }, then: { _ in })
    }

    /// Whether addresses 127.0.0.0/8 may leave this machine and be answered; nil when it cannot be known.
    package static var letsLoopbackPass: Bool? {
        let file = unsafe open(setting, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return nil }
        defer { _ = Glibc.close(file) }
        var text = UInt8(0)
        return unsafe read(file, &text, 1) == 1 ? text != UInt8(ascii: "0") : nil
    }

    /// Whether it could be done.
    package static func letLoopbackPass(_ isWanted: Bool) -> Bool {
        guard letsLoopbackPass != isWanted else { return true }
        let file = unsafe open(setting, O_WRONLY | O_CLOEXEC)
        guard file >= 0 else { return false }
        defer { _ = Glibc.close(file) }
        return unsafe write(file, isWanted ? "1" : "0", 1) == 1
    }

    package static let setting = "/proc/sys/net/ipv4/conf/all/route_localnet"
}

/// Carries a closure through the C callback.
private final class FlowSweep {
    private let isStale: PacketFilter.FlowTest

    init(_ isStale: @escaping PacketFilter.FlowTest) { self.isStale = isStale }

    func run() -> Bool {
        defer { withExtendedLifetime(self) {} }
        let count = unsafe cnft_forget(
            { flow, context in
                let sweep = unsafe Unmanaged<FlowSweep>.fromOpaque(context!).takeUnretainedValue()
                return sweep.isStale(
                    (flow.destination, flow.destination_port), (flow.target, flow.target_port),
                    flow.is_established)
            }, Unmanaged.passUnretained(self).toOpaque())
        return count >= 0
    }
}

/// Lives on the thread.
@safe private final class Library {
    private let filter: OpaquePointer?

    init() { unsafe filter = cnft_open() }
    deinit { if let filter = unsafe filter { unsafe cnft_close(filter) } }

    func run(_ commands: String) -> String? {
        guard cnft_may() != 0 else { return "this process lacks CAP_NET_ADMIN" }
        guard let filter = unsafe filter else {
            return "cannot load 'libnftables.so.1'; install the Debian package 'libnftables1'"
        }
        guard unsafe cnft_run(filter, commands) != 0 else { return nil }
        let lines = unsafe String(cString: cnft_complaint(filter)).split(separator: "\n")
        return lines.first.map(String.init) ?? "nftables reported no reason"
    }
}
