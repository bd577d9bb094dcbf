import Base
import EventLoop
import Glibc
import Proxy
import Testing

/// A non-blocking UDP socket on 127.0.0.1.
private final class UDPPeer {
    let socket: Int32
    let address: SocketAddress
    private(set) var datagrams: [String] = []
    private var readiness: Readiness?

    init(_ loop: Loop, answers: Bool = false) throws {
        let socket = Glibc.socket(AF_INET, Int32(SOCK_DGRAM.rawValue | SOCK_NONBLOCK.rawValue), 0)
        self.socket = socket
        let wanted = SocketAddress(literal: "127.0.0.1", port: 0)!
        _ = UDPPeer.with(wanted) { bind(socket, $0, $1) }
        var name = [UInt8](repeating: 0, count: 16)
        var size = socklen_t(16)
        _ = name.withUnsafeMutableBytes {
            getsockname(socket, $0.baseAddress!.assumingMemoryBound(to: sockaddr.self), &size)
        }
        address = SocketAddress(bytes: name)!
        readiness = try Readiness(on: loop, socket, .readable) { [weak self] in
            self?.take(answers: answers)
        }
    }

    static func with<Result>(
        _ address: SocketAddress, _ body: (UnsafePointer<sockaddr>, socklen_t) -> Result
    ) -> Result {
        address.bytes.withUnsafeBytes {
            body($0.baseAddress!.assumingMemoryBound(to: sockaddr.self), socklen_t($0.count))
        }
    }

    private func take(answers: Bool) {
        var bytes = [UInt8](repeating: 0, count: 1_000)
        var from = [UInt8](repeating: 0, count: 16)
        var size = socklen_t(16)
        let count = from.withUnsafeMutableBytes {
            recvfrom(
                socket, &bytes, bytes.count, 0,
                $0.baseAddress!.assumingMemoryBound(to: sockaddr.self), &size)
        }
        guard count >= 0 else { return }
        datagrams.append(String(decoding: bytes.prefix(count), as: UTF8.self))
        if answers { send("re: " + datagrams.last!, to: SocketAddress(bytes: from)!) }
    }

    func send(_ text: String, to address: SocketAddress) {
        _ = UDPPeer.with(address) { sendto(socket, text, text.utf8.count, 0, $0, $1) }
    }

    func close() {
        guard readiness != nil else { return }
        readiness?.close()
        readiness = nil
        Glibc.close(socket)
    }

    deinit { close() }
}

@Suite struct DatagramTests {
    let house: ProxyFixture

    init() throws { house = try ProxyFixture() }

    private func gate(_ terms: ProxyOptions) throws -> (UDPProxy, SocketAddress) {
        let gate = try UDPProxy(
            on: house.poller, SocketAddress(literal: "127.0.0.1", port: 0)!, terms)
        return (gate, ProxyFixture.literal(gate.address))
    }

    @Test func lettersAndAnswersFindTheirWay() throws {
        let servers = [
            try UDPPeer(house.loop, answers: true), try UDPPeer(house.loop, answers: true),
        ]
        house.targets = servers.map(\.address)
        let (gate, address) = try self.gate(house.options)
        let callers = [try UDPPeer(house.loop), try UDPPeer(house.loop)]
        for (name, caller) in callers.enumerated() {
            for letter in 0..<3 { caller.send("\(name)\(letter)", to: address) }
        }
        house.turn { callers.allSatisfy { $0.datagrams.count == 3 } }
        #expect(callers[1].datagrams == ["re: 10", "re: 11", "re: 12"])
        #expect(servers.map(\.datagrams.count) == [3, 3], "each caller stays with one")
        #expect(gate.count == 2)
        gate.close()
        #expect(gate.count == 0 && house.poller.count == 0)
    }

    @Test func afterARefusalAnotherIsAsked() throws {
        let gone = try UDPPeer(house.loop)
        gone.close()
        let server = try UDPPeer(house.loop, answers: true)
        house.targets = [gone.address, gone.address, server.address]
        let (_, address) = try self.gate(house.options)
        let caller = try UDPPeer(house.loop)
        house.turn {
            caller.send("hello", to: address)
            return !caller.datagrams.isEmpty
        }
        #expect(house.outcomes.contains { $0.hasSuffix("failed(connection refused)") })
    }

    @Test func whoIsSilentIsForgotten() throws {
        let server = try UDPPeer(house.loop, answers: true)
        house.targets = [server.address]
        var terms = house.options
        terms.idle = .milliseconds(100)
        terms.connections = 1
        let (gate, address) = try self.gate(terms)
        let callers = [try UDPPeer(house.loop), try UDPPeer(house.loop)]
        callers[0].send("a", to: address)
        house.turn { !callers[0].datagrams.isEmpty }
        callers[1].send("b", to: address)
        house.turn { gate.refused == 1 }
        house.turn { gate.count == 0 }
    }
}
