import Base
import EventLoop
import Glibc
import Proxy
import Testing

@Suite struct GateTests {
    let house: ProxyFixture

    init() throws { house = try ProxyFixture() }

    /// Says everything again, and ends when the caller has.
    private func echo(_ stream: EventLoop.Stream) {
        stream.onRead = {
            stream.send($0)
            return $0.count
        }
        stream.onEnd = { _ in stream.finish() }
        stream.resumeReading()
    }

    @Test func callersAreConnected() throws {
        try house.serve(echo)
        let gate = try house.proxy(house.options)
        let callers = (0..<20).map { house.call(gate.address, "hello \($0)") }
        house.turn { callers.indices.allSatisfy { callers[$0].text == "hello \($0)" } }
        #expect(gate.count == 20 && house.poller.count == 20)
        for caller in callers { caller.stream?.finish() }
        house.turn { gate.count == 0 }
        #expect(house.outcomes.count { $0 == "0 ended" } == 20)
    }

    @Test func eachDirectionEndsForItself() throws {
        var heard = 0
        try house.serve { stream in
            stream.onRead = {
                heard += $0.count
                return $0.count
            }
            stream.onEnd = { _ in
                stream.send(Array("\(heard) bytes".utf8).span)
                stream.finish()
            }
            stream.resumeReading()
        }
        let gate = try house.proxy(house.options)
        guard case .host(_, let port) = gate.address else { return }
        let socket = Glibc.socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = port.bigEndian
        address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
        let status = withUnsafePointer(to: &address) {
            connect(
                socket, UnsafeRawPointer($0).assumingMemoryBound(to: sockaddr.self),
                socklen_t(MemoryLayout<sockaddr_in>.size))
        }
        #expect(status == 0 && send(socket, "question", 8, 0) == 8)
        shutdown(socket, Int32(SHUT_WR))
        let caller = TCPPeer()
        caller.listen(to: try Stream(adopting: socket, .tcp, on: house.loop))
        house.turn { caller.end != nil }
        #expect(caller.text == "8 bytes" && caller.end == .finished)
        house.turn { gate.count == 0 }
    }

    /// More than all buffers on the way hold, to somebody who does not read at first.
    @Test func muchGoesThroughWholeAndInOrder() throws {
        var served: EventLoop.Stream?
        try house.serve { served = $0 }
        let gate = try house.proxy(house.options)
        let caller = house.call(gate.address)
        house.turn { served != nil && caller.stream != nil }
        var generator = SeededGenerator(seed: 5, name: "much")
        let much = (0..<(3 << 20)).map { _ in UInt64(generator.next()) }
        let bytes = much.withUnsafeBytes { Array($0) }
        served?.send(bytes.span)
        for _ in 0..<200 { house.loop.poll() }
        served?.finish(within: .seconds(10))
        house.turn { caller.end != nil }
        #expect(caller.bytes == bytes)
    }

    @Test func whoDoesNotAnswerIsPassedOver() throws {
        house.targets = [try house.unusedAddress(), try house.unusedAddress()]
        try house.serve(echo)
        let gate = try house.proxy(house.options)
        let callers = (0..<6).map { house.call(gate.address, "\($0)") }
        house.turn { callers.indices.allSatisfy { callers[$0].text == "\($0)" } }
        #expect(house.outcomes.contains("0 failed(connection refused)"))
        #expect(house.outcomes.count { $0 == "2 answered" } == 6)
    }

    @Test func whereNobodyIsCallersHearItAtOnce() throws {
        let gate = try house.proxy(house.options)
        let caller = house.call(gate.address)
        house.turn { caller.end != nil }
        #expect(caller.end != .finished && gate.count == 0)
    }

    @Test func callersWaitForOneWhoComesBack() throws {
        let place = try house.unusedAddress()
        house.targets = [place]
        let gate = try house.proxy(house.options)
        let caller = house.call(gate.address, "still here")
        house.turn { !house.outcomes.isEmpty }
        let again = try Listener.open(on: house.loop, place.address, onStream: echo)
        house.turn { caller.text == "still here" }
        again.close()
    }

    @Test func nobodyWaitsForEver() throws {
        house.targets = [try house.unusedAddress()]
        var terms = house.options
        terms.connectTimeout = .milliseconds(300)
        let gate = try house.proxy(terms)
        let caller = house.call(gate.address)
        house.turn { caller.end != nil }
        #expect(caller.end != .finished && gate.count == 0)
    }

    @Test func oneThatSaysNothingIsGivenUp() throws {
        var silent: [EventLoop.Stream] = []
        try house.serve { silent.append($0) }
        var terms = house.options
        terms.responseTimeout = .milliseconds(100)
        let gate = try house.proxy(terms)
        let asks = house.call(gate.address, "hello?")
        let listens = house.call(gate.address)
        house.turn { asks.end != nil }
        #expect(asks.end != .finished)
        #expect(house.outcomes.contains { $0.hasSuffix("failed(timed out)") })
        #expect(listens.end == nil, "it was not asked anything")
    }

    @Test func oneTooManyIsHungUpOn() throws {
        try house.serve(echo)
        var terms = house.options
        terms.connections = 2
        let gate = try house.proxy(terms)
        let callers = [house.call(gate.address, "1"), house.call(gate.address, "2")]
        house.turn { callers.allSatisfy { !$0.bytes.isEmpty } }
        let third = house.call(gate.address, "3")
        house.turn { third.end != nil }
        #expect(third.bytes.isEmpty && gate.refused == 1 && gate.count == 2)
        callers[0].stream?.finish()
        house.turn { gate.count == 1 }
        let fourth = house.call(gate.address, "4")
        house.turn { fourth.text == "4" }
    }

    @Test func aTakenPortIsSaid() throws {
        let gate = try house.proxy(house.options)
        do throws(LoopFailure) {
            _ = try TCPProxy(on: house.poller, gate.address, house.options)
            Issue.record("two at one address")
        } catch {
            #expect(error.reason == .addressInUse)
        }
    }

    @Test func silenceHasALimit() throws {
        try house.serve(echo)
        var terms = house.options
        terms.idle = .milliseconds(100)
        let gate = try house.proxy(terms)
        let caller = house.call(gate.address, "a")
        house.turn { caller.end != nil }
        #expect(caller.text == "a" && gate.count == 0)
    }

    @Test func connectionsOutliveTheirChoiceAndTheirGate() throws {
        try house.serve(echo)
        let gate = try house.proxy(house.options)
        let caller = house.call(gate.address, "a")
        house.turn { caller.text == "a" }
        house.targets = []
        gate.close()
        caller.stream?.send(Array("b".utf8).span)
        house.turn { caller.text == "ab" }
        gate.end(0, after: .milliseconds(0))
        house.turn { caller.end != nil }
    }

    @Test func aPrefaceComesFirst() throws {
        try house.serve(echo)
        var terms = house.options
        terms.preface = { caller, called in Array("from \(caller.port) to \(called.port): ".utf8) }
        let gate = try house.proxy(terms)
        let caller = house.call(gate.address, "a")
        house.turn { caller.text.hasSuffix("a") }
        guard case .host(_, let port) = gate.address,
            case .host(_, let own)? = caller.stream?.localAddress
        else { return }
        #expect(caller.text == "from \(own) to \(port): a")
    }
}
