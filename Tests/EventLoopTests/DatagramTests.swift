import Base
import EventLoop
import Testing

struct DatagramTests {
    /// One that answers in capitals, and one that asks it.
    private func withPair(
        _ largest: Int = 512, _ body: (Loop, Datagrams, SocketAddress) throws -> Void
    ) throws {
        try withLoop { loop in
            let server = try Datagrams.open(
                on: loop, .host("127.0.0.1", port: 0), largest: largest
            ) { datagram, _, answer in
                let text = String(decoding: datagram.array, as: UTF8.self)
                if text != "quiet" { answer += Array(text.uppercased().utf8) }
            }
            guard case .host(let host, let port) = server.address else { return }
            try body(loop, server, #require(SocketAddress(literal: host, port: port)))
            server.close()
        }
    }

    private func ask(_ loop: Loop, _ server: SocketAddress, _ words: [String]) throws -> [String] {
        var heard: [String] = []
        let asker = try Datagrams.connect(on: loop, to: server, largest: 512) { datagram, _, _ in
            heard.append(String(decoding: datagram.array, as: UTF8.self))
        }
        for word in words { asker.send(Array(word.utf8)) }
        loop.turn { heard.count == words.count { $0 != "quiet" } }
        asker.close()
        return heard
    }

    @Test func eachGetsItsAnswer() throws {
        try withPair { loop, _, server in
            let words = (0..<100).map { "word\($0)" }
            let heard = try ask(loop, server, words)
            #expect(heard == words.map { $0.uppercased() })
            let last = try ask(loop, server, ["quiet", "loud"])
            #expect(last == ["LOUD"])
        }
    }

    @Test func aSocketIsStillReadAfterAnError() throws {
        try withPair { loop, _, address in
            var refusals = 0
            let client = try Datagrams.connect(on: loop, to: address, largest: 512) { _, _, _ in }
            // The port stays bound, but a socket that is connected elsewhere refuses other senders.
            guard case .host(let host, let port) = client.address else { return }
            let closed = try #require(SocketAddress(literal: host, port: port))
            let sender = try Datagrams.connect(on: loop, to: closed, largest: 512) { _, _, _ in }
            sender.onRefusal = { refusals += 1 }
            for count in 1...3 {
                sender.send([1])
                loop.turn { refusals == count }
            }
            #expect(refusals == 3)
            sender.close()
            client.close()
        }
    }

    @Test func whatIsTooLongIsCutOff() throws {
        try withPair(4) { loop, _, server in
            let heard = try ask(loop, server, ["abcdefgh", "ij"])
            #expect(heard == ["ABCD", "IJ"])
        }
    }

    @Test func anAnswerMayComeLater() throws {
        try withLoop { loop in
            var asked: SocketAddress?
            let server = try Datagrams.open(
                on: loop, .host("::1", port: 0), largest: 512
            ) { _, sender, _ in asked = sender.address }
            guard case .host(let host, let port) = server.address else { return }
            var heard = 0
            let peer = try #require(SocketAddress(literal: host, port: port))
            let asker = try Datagrams.connect(on: loop, to: peer, largest: 512) { _, _, _ in
                heard += 1
            }
            asker.send([1])
            loop.turn { asked != nil }
            server.send([2], to: try #require(asked))
            loop.turn { heard == 1 }
            asker.close()
            server.close()
        }
    }

    @Test func nobodyThereIsHeardOf() throws {
        try withLoop { loop in
            let gone = try Datagrams.open(
                on: loop, .host("127.0.0.1", port: 0), largest: 512
            ) { _, _, _ in }
            guard case .host(let host, let port) = gone.address else { return }
            gone.close()
            let peer = try #require(SocketAddress(literal: host, port: port))
            var isRefused = false
            let asker = try Datagrams.connect(on: loop, to: peer, largest: 512) { _, _, _ in }
            asker.onRefusal = { isRefused = true }
            asker.send([1])
            loop.turn { isRefused }
            asker.close()
        }
    }

    @Test func aSocketIsOpenedByOneAndHeardByAnother() throws {
        try withLoop { loop in
            let socket = try Datagrams.reserve(.host("127.0.0.1", port: 0))
            let name = try #require(SocketAddress(boundTo: socket))
            let server = try Datagrams.adopt(on: loop, descriptor: socket, largest: 512) {
                datagram, _, answer in answer += datagram.array
            }
            #expect(Datagrams.fits(socket) && server.address == name.address)
            #expect(try ask(loop, name, ["early", "late"]) == ["early", "late"])
            server.close()
            let door = try DescriptorListener.reserve(.host("127.0.0.1", port: 0))
            #expect(!Datagrams.fits(door))
            try DescriptorListener.adopt(on: loop, descriptor: door) { _ in }.close()
        }
    }

    @Test func aPortIsTakenOnce() throws {
        try withPair { loop, server, _ in
            #expect(throws: LoopFailure.self) {
                _ = try Datagrams.open(on: loop, server.address, largest: 512) { _, _, _ in }
            }
        }
    }
}
