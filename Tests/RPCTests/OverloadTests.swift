import Base
import EventLoop
import Glibc
import TLS
import Testing
import Wire

@testable import RPC

/// A server with a loop of its own stands still, as a starved one does, while that loop is not run.
struct OverloadTests {
    let ca = TestCA()
    let start = Instant.zero + .seconds(100)

    private func channel(
        on loop: Loop, to address: Address, _ settings: RPC::Settings = .test
    ) throws -> Channel {
        Channel(
            on: loop, to: address, settings, generator: SeededGenerator(seed: 1, name: "dial"),
            keyring: try ca.client())
    }

    private func run(_ loop: Loop, and other: Loop, until condition: () -> Bool) {
        let timer = Timer(on: loop) { _ in other.poll() }
        timer.start(every: .milliseconds(1))
        loop.turn(until: condition)
        timer.close()
    }

    @Test func slowStepsGetOneTurnEachAndBegunHandshakesGoFirst() throws {
        try withLoop { loop in
            var now = start
            let limiter = HandshakeLimiter(on: loop) { now }
            var steps: [(name: String, turn: UInt64)] = []
            for name in ["first 1", "first 2", "later 1", "first 3", "later 2"] {
                limiter.perform(isFirst: name.hasPrefix("first")) {
                    now = now + RPC::Limits.handshakeTime
                    steps.append((name, loop.turns))
                }
            }
            #expect(steps.count == 1)
            loop.turn { steps.count == 5 }
            #expect(steps.map(\.name) == ["first 1", "later 1", "later 2", "first 2", "first 3"])
            #expect(Set(steps.dropFirst().map(\.turn)).count == 4)
        }
    }

    @Test(arguments: [
        (ProtocolState.Side.callee, false, 5), (.callee, true, 30), (.caller, false, 30),
    ])
    func aHandshakeThatHasBegunGetsLonger(side: ProtocolState.Side, hasBegun: Bool, seconds: Int) {
        var session = ProtocolState(side, .test, at: start)
        if hasBegun { session.recordHandshake() }
        #expect(session.checkTimeouts(at: start + .seconds(UInt64(seconds - 1))) == .nothing)
        #expect(session.checkTimeouts(at: start + .seconds(UInt64(seconds))) == .handshakeTimeout)
    }

    @Test func aSilentPeerIsKeptOnlyWhileItsMachineIsThere() {
        let settings = Settings {
            ($0.ping, $0.silence, $0.longestStall) = (.seconds(2), .seconds(2), .seconds(30))
        }
        var session = ProtocolState(.caller, settings, at: start)
        let header = FrameHeader(type: .hello, flags: [], stream: 0, method: .none, deadline: 0)
        let hello = RPC::Settings.test.hello.encoded
        _ = session.receive(header, hello.span)
        func due(_ seconds: UInt64, isDelivering: Bool = true) -> ProtocolState.Due {
            session.checkTimeouts(at: start + .seconds(seconds)) { isDelivering }
        }
        #expect([due(2), due(3)] == [.ping, .nothing] && !session.isStalled)
        #expect([due(4), due(5), due(6)] == [.ping, .nothing, .ping] && session.isStalled)
        #expect(due(7, isDelivering: false) == .silence)
        #expect([due(29), due(30)] == [.ping, .silence])
        session.recordInput(at: start + .seconds(30))
        #expect(due(31) == .nothing && !session.isStalled)
    }

    @Test func aStallIsReportedAndTheConnectionStays() throws {
        try withLoop { loop in
            try withLoop { starved in
                let echo = try Echo(on: starved)
                let settings = Settings {
                    ($0.ping, $0.silence) = (.milliseconds(20), .milliseconds(20))
                    $0.longestStall = .seconds(30)
                }
                let dialer = Dialer(
                    on: loop, to: echo.address, settings,
                    generator: SeededGenerator(seed: 1, name: "dial"))
                var isStalled = false
                dialer.onUp = { connection, _ in connection.onStall = { isStalled = $0 } }
                dialer.start()
                run(loop, and: starved) { dialer.connection != nil }
                loop.turn { isStalled }
                run(loop, and: starved) { !isStalled }
                #expect(echo.connections.count == 1 && echo.closed.isEmpty)
                dialer.stop()
            }
        }
    }

    @Test func callsGiveUpButTheHandshakeGoesOn() throws {
        try withLoop { loop in
            try withLoop { starved in
                let echo = try Echo(on: starved, try ca.server())
                let channel = try channel(
                    on: loop, to: echo.address, Settings { $0.handshakeWait = .milliseconds(20) })
                for _ in 0..<3 {
                    let call = channel.call(.put, "early")
                    loop.turn { call.isOver }
                    #expect(call.failure?.mayHaveRun == false && channel.isGreeting)
                }
                run(loop, and: starved) { channel.isUp }
                let call = channel.call(.put, "late")
                run(loop, and: starved) { call.isOver }
                #expect(call.text == "late" && echo.connections.count == 1 && echo.seen.count == 1)
                channel.close()
            }
        }
    }

    @Test func aClientThatHasLeftGetsNoHandshake() throws {
        try withLoop { loop in
            try withLoop { starved in
                let echo = try Echo(on: starved, try ca.server())
                var hello: [UInt8] = []
                _ = TLS.TLSSession(clientOf: .host("127.0.0.1"), try ca.client().context, &hello)
                let raw = Raw(on: loop, to: echo.address)
                var received = 0
                raw.stream.onRead = {
                    received += $0.count
                    return $0.count
                }
                raw.stream.send(hello)
                loop.turn { raw.stream.buffered == 0 }
                // Only this half is closed, so that an answer would arrive.
                #expect(shutdown(try #require(raw.stream.descriptor), Int32(SHUT_WR)) == 0)
                run(loop, and: starved) { raw.isEnded }
                #expect(received == 0 && echo.closed == [.cutShort])
            }
        }
    }

    @Test func handshakesLeaveHalfOfTheConnectionsToOthers() throws {
        try withLoop { loop in
            let echo = try Echo(on: loop, try ca.server(), Settings { $0.connections = 4 })
            let raws = (0..<6).map { _ in Raw(on: loop, to: echo.address) }
            loop.turn { raws.prefix(4).allSatisfy(\.isEnded) }
            let channel = try channel(on: loop, to: echo.address)
            let call = channel.call(.put, "in")
            loop.turn { call.isOver }
            #expect(call.text == "in")
            channel.close()
        }
    }
}
