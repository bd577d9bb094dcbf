import Base
import Testing

@testable import TLS

struct SessionTests {
    let town = TestCA()
    let elsewhere = TestCA()

    func server(_ validity: Issuer.Validity = TestCA.valid) throws -> TLSContext {
        try town.context(
            town.certifiedKey(.server("s", addresses: ["127.0.0.1", "::1", "s.example"]), validity))
    }

    func client(_ validity: Issuer.Validity = TestCA.valid) throws -> TLSContext {
        try town.context(town.certifiedKey(.client("alice"), validity))
    }

    @Test(arguments: [1, 7, 1000, Int.max]) func bothShowWhoTheyAreAndTalk(pieces: Int) throws {
        let talk = SessionPair(try client(), try server())
        talk.transfer(pieces: pieces)
        #expect(talk.isOpen)
        #expect(talk.callee.peer?.commonName == "alice")
        #expect(talk.caller.peer?.commonName == "s")
        talk.caller.send([1, 2, 3].span, out: &talk.toCallee)
        let long = (0..<100_000).map { UInt8(truncatingIfNeeded: $0 &* 7) }
        talk.callee.send(long.span, out: &talk.toCaller)
        talk.transfer(pieces: pieces)
        #expect(talk.receivedByCallee == [1, 2, 3])
        #expect(talk.receivedByCaller == long)
        talk.caller.shutDown(&talk.toCallee)
        talk.transfer(pieces: pieces)
        #expect(talk.callee.state == .closed)
    }

    /// The peer has the CA, and would only spend time on parsing it.
    @Test func theRootIsNotSent() throws {
        let talk = SessionPair(try client(), try server())
        var (plain, flight): ([UInt8], [UInt8]) = ([], [])
        talk.callee.receive(talk.toCallee.span, plain: &plain, out: &flight)
        // A certificate has about 400 bytes, and the rest of the flight about 450.
        #expect((600..<1_150).contains(flight.count))
    }

    /// The whole output of a turn makes full records and no more bytes than they need.
    @Test func aTurnIsSealedInFullRecords() throws {
        let talk = SessionPair(try client(), try server())
        talk.transfer()
        let plain = [UInt8](repeating: 5, count: 4 * 16_384)
        talk.caller.send(plain.span, out: &talk.toCallee)
        #expect(talk.toCallee.count == 4 * (16_384 + 5 + 1 + 16))
    }

    @Test func nothingIsSentBeforeTheHandshakeOrAfterTheFarewell() throws {
        let talk = SessionPair(try client(), try server())
        talk.callee.send([1].span, out: &talk.toCaller)
        #expect(talk.toCaller.isEmpty)
        talk.transfer()
        talk.caller.shutDown(&talk.toCallee)
        let count = talk.toCallee.count
        talk.caller.shutDown(&talk.toCallee)
        talk.caller.send([1].span, out: &talk.toCallee)
        #expect(talk.toCallee.count == count)
    }

    // MARK: Refusals

    struct Case: CustomTestStringConvertible, Sendable {
        var testDescription: String
        var client: @Sendable (SessionTests) throws -> TLSContext
        var server: @Sendable (SessionTests) throws -> TLSContext
        var expecting = TLS.ExpectedPeer.host("127.0.0.1")
        var welcoming = TLS.ExpectedPeer.user
        var caller: Failure
        var callee: Failure
    }

    static let cases: [Case] = [
        Case(
            testDescription: "the server's certificate has expired", client: { try $0.client() },
            server: { try $0.server(TestCA.past) }, caller: .refused(.expired),
            callee: .refusedByThem(.certificateExpired)),
        Case(
            testDescription: "the server's certificate is of the future",
            client: { try $0.client() }, server: { try $0.server(TestCA.future) },
            caller: .refused(.notYetValid), callee: .refusedByThem(.badCertificate)),
        Case(
            testDescription: "the client's certificate has expired",
            client: { try $0.client(TestCA.past) }, server: { try $0.server() },
            caller: .refusedByThem(.certificateExpired), callee: .refused(.expired)),
        Case(
            testDescription: "the server is of another authority", client: { try $0.client() },
            server: { tests in
                let papers = tests.elsewhere.certifiedKey(.server("s", addresses: ["127.0.0.1"]))
                return try tests.elsewhere.context(papers, trusting: tests.town)
            }, caller: .refused(.unknownAuthority), callee: .refusedByThem(.unknownAuthority)),
        Case(
            testDescription: "the client is of another authority",
            client: { tests in
                let papers = tests.elsewhere.certifiedKey(.client("alice"))
                return try tests.elsewhere.context(papers, trusting: tests.town)
            }, server: { try $0.server() }, caller: .refusedByThem(.unknownAuthority),
            callee: .refused(.unknownAuthority)),
        Case(
            testDescription: "the server is at another address", client: { try $0.client() },
            server: { try $0.server() }, expecting: .host("127.0.0.2"),
            caller: .refused(
                .nameMismatch(expected: "'127.0.0.2'", found: "'127.0.0.1', '::1', 's.example'")),
            callee: .refusedByThem(.badCertificate)),
        Case(
            testDescription: "the server has another name", client: { try $0.client() },
            server: { try $0.server() }, expecting: .host("t.example"),
            caller: .refused(
                .nameMismatch(expected: "'t.example'", found: "'127.0.0.1', '::1', 's.example'")),
            callee: .refusedByThem(.badCertificate)),
        Case(
            testDescription: "the common name is no address",
            client: { try $0.client() },
            server: {
                try $0.town.context($0.town.certifiedKey(.server("127.0.0.1", addresses: ["x"])))
            },
            caller: .refused(.nameMismatch(expected: "'127.0.0.1'", found: "'x'")),
            callee: .refusedByThem(.badCertificate)),
        Case(
            testDescription: "no client certificate", client: { try $0.town.context(nil) },
            server: { try $0.server() }, caller: .refusedByThem(.certificateRequired),
            callee: .refused(.missing)),
        Case(
            testDescription: "a client's certificate at a server", client: { try $0.client() },
            server: { try $0.town.context($0.town.certifiedKey(.client("127.0.0.1"))) },
            caller: .refused(.wrongKeyUsage), callee: .refusedByThem(.badCertificate)),
        Case(
            testDescription: "a server's certificate at a client",
            client: { try $0.town.context($0.town.certifiedKey(.server("s", addresses: ["s"]))) },
            server: { try $0.server() }, caller: .refusedByThem(.badCertificate),
            callee: .refused(.wrongKeyUsage)),
        Case(
            testDescription: "a client at the members' door", client: { try $0.client() },
            server: { try $0.server() }, welcoming: .anyMember,
            caller: .refusedByThem(.badCertificate),
            callee: .refused(.nameMismatch(expected: "a member", found: "'alice'"))),
        Case(
            testDescription: "another member was called", client: { try $0.client() },
            server: {
                try $0.town.context($0.town.certifiedKey(.member("m2", addresses: ["127.0.0.1"])))
            },
            expecting: .member("m1"),
            caller: .refused(.nameMismatch(expected: "member 'm1'", found: "member 'm2'")),
            callee: .refusedByThem(.badCertificate)),
        Case(
            testDescription: "a server poses as a member", client: { try $0.client() },
            server: { try $0.town.context($0.town.certifiedKey(.server("m1", addresses: ["m1"]))) },
            expecting: .member("m1"),
            caller: .refused(.nameMismatch(expected: "member 'm1'", found: "'m1'")),
            callee: .refusedByThem(.badCertificate)),
    ]

    @Test(arguments: cases) func bothEndsSayWhy(_ wanted: Case) throws {
        let talk = SessionPair(
            try wanted.client(self), try wanted.server(self), expecting: wanted.expecting,
            welcoming: wanted.welcoming)
        talk.transfer()
        #expect(talk.caller.state == .failed(wanted.caller))
        #expect(talk.callee.state == .failed(wanted.callee))
        for case .failed(let failure) in [talk.caller.state, talk.callee.state] {
            #expect(!failure.description.isEmpty && !failure.description.contains("\n"))
        }
        #expect(talk.receivedByCallee.isEmpty && talk.receivedByCaller.isEmpty)
    }

    @Test func onlyAMemberMayLackTheDialledAddress() throws {
        func opens(_ key: CertifiedKey, at host: String) throws -> Bool {
            let talk = SessionPair(
                try client(), try town.context(key), expecting: .hostOrMember(host))
            talk.transfer()
            return talk.isOpen
        }
        let member = town.certifiedKey(.member("m1", addresses: ["10.0.0.1"]))
        let worker = town.certifiedKey(.server("worker:w1", addresses: ["10.0.0.4"]))
        #expect(try opens(member, at: "203.0.113.1"))
        #expect(try opens(worker, at: "10.0.0.4"))
        #expect(try !opens(worker, at: "203.0.113.1"))
    }

    @Test func aWorkerAtTheAddressOfAFormerMemberIsNoStore() throws {
        let opened = try [
            town.certifiedKey(.member("m1", addresses: ["10.0.0.1"])),
            town.certifiedKey(.member("m2", addresses: ["10.0.0.2"])),
            town.certifiedKey(.worker("w1", addresses: ["10.0.0.1"])),
        ].map { key in
            let talk = SessionPair(
                try client(), try town.context(key), expecting: .store(.host("10.0.0.1")))
            talk.transfer()
            return talk.isOpen
        }
        #expect(opened == [true, false, false])
    }

    @Test func membersAskForNamesAndNotForAddresses() throws {
        let m1 = try town.context(town.certifiedKey(.member("m1", addresses: ["10.0.0.1"])))
        let m2 = try town.context(town.certifiedKey(.member("ø, 2", addresses: ["10.0.0.2"])))
        let talk = SessionPair(m1, m2, expecting: .member("ø, 2"), welcoming: .anyMember)
        talk.transfer()
        #expect(talk.isOpen)
        #expect(talk.callee.peer?.memberName == "m1")
        #expect(talk.callee.peer?.commonName == "member:m1")
        #expect(talk.caller.peer?.memberName == "ø, 2")
    }

    @Test func withoutClientCertificatesAskedForOneMayStayNameless() throws {
        let server = try town.context(
            town.certifiedKey(.server("s", addresses: ["127.0.0.1"])), wants: false)
        let nameless = SessionPair(try town.context(nil), server)
        nameless.transfer()
        #expect(nameless.isOpen && nameless.callee.peer == nil)
        let named = SessionPair(try client(), server)
        named.transfer()
        #expect(named.isOpen && named.callee.peer?.commonName == "alice")
        // One that is given is checked all the same.
        let stranger = try elsewhere.context(elsewhere.certifiedKey(.client("a")), trusting: town)
        let refused = SessionPair(stranger, server)
        refused.transfer()
        #expect(refused.callee.state == .failed(.refused(.unknownAuthority)))
    }

    @Test func whatWasTakenBackIsRefused() throws {
        let alice = town.certifiedKey(.client("alice"))
        let bob = town.certifiedKey(.client("bob"))
        let carol = town.certifiedKey(.client("carol"))
        let first = try town.issuer.revoke(alice.certificate, in: nil, at: TestCA.now)
        let second = try town.issuer.revoke(bob.certificate, in: first, at: TestCA.now)
        let again = try town.issuer.revoke(bob.certificate, in: second, at: TestCA.now)
        let lists = try RevocationList.all(pem: again.pem.span)
        let server = try town.context(
            town.certifiedKey(.server("s", addresses: ["127.0.0.1"])), revoked: lists)
        for papers in [alice, bob] {
            let talk = SessionPair(try town.context(papers), server)
            talk.transfer()
            #expect(talk.callee.state == .failed(.refused(.revoked)))
            #expect(talk.caller.state == .failed(.refusedByThem(.certificateRevoked)))
            #expect(server.revokes(papers.certificate))
        }
        let talk = SessionPair(try town.context(carol), server)
        talk.transfer()
        #expect(talk.isOpen && !server.revokes(carol.certificate))
        // A list of somebody else's is no list.
        let foreign = elsewhere.certifiedKey(.client("x"))
        let list = try elsewhere.issuer.revoke(foreign.certificate, in: nil, at: TestCA.now)
        #expect(throws: CertificateError.self) { try town.context(nil, revoked: [list]) }
        #expect(throws: CertificateError.rejected("issued by another CA")) {
            try town.issuer.revoke(foreign.certificate, in: nil, at: TestCA.now)
        }
    }

    /// With lists in use, one whose authority has none is judged by all else.
    @Test func authoritiesWithoutAListHaveRevokedNothing() throws {
        let list = try town.issuer.revoke(
            town.certifiedKey(.client("x")).certificate, in: nil, at: TestCA.now)
        let server = try TLSContext(
            certifiedKey: town.certifiedKey(.server("s", addresses: ["127.0.0.1"])),
            authorities: [town.issuer.certificate, elsewhere.issuer.certificate], revoked: [list])
        let welcome = SessionPair(
            try elsewhere.context(elsewhere.certifiedKey(.client("bob")), trusting: town), server)
        welcome.transfer()
        #expect(welcome.isOpen && welcome.callee.peer?.commonName == "bob")
        let late = SessionPair(
            try elsewhere.context(
                elsewhere.certifiedKey(.client("bob"), TestCA.past), trusting: town), server)
        late.transfer()
        #expect(late.callee.state == .failed(.refused(.expired)))
        let lost = SessionPair(
            try elsewhere.context(elsewhere.certifiedKey(.client("b")), trusting: town), server,
            welcoming: .anyMember)
        lost.transfer()
        #expect(
            lost.callee.state
                == .failed(.refused(.nameMismatch(expected: "a member", found: "'b'"))))
    }

    // MARK: What is not TLS

    @Test(arguments: [
        ([0x4D, 0x01, 0x01, 0x00] as [UInt8], Failure.plainMartlet), ([0x4D], .plainMartlet),
        (Array("GET / HTTP/1.1\r\n".utf8), .foreign(.http)),
        (Array("PRI * HTTP/2.0\r\n".utf8), .foreign(.http2)), ([0], .notTLS),
        ([0x16, 0x40], .notTLS),
        (Array("SSH-2.0-OpenSSH".utf8), .notTLS),
    ]) func plainTextIsNamed(bytes: [UInt8], failure: Failure) throws {
        let talk = SessionPair(try client(), try server())
        talk.callee.receive(bytes.span, plain: &talk.receivedByCallee, out: &talk.toCaller)
        #expect(talk.callee.state == .failed(failure))
        talk.caller.receive(bytes.span, plain: &talk.receivedByCaller, out: &talk.toCallee)
        #expect(talk.caller.state == .failed(failure))
    }

    /// Everything up to each byte, then nothing more: no failure, nothing heard, still waiting.
    @Test func whatIsCutOffWaits() throws {
        let (client, server) = (try client(), try server())
        let first = SessionPair(client, server).toCallee
        for count in stride(from: 1, to: first.count, by: 13) {
            let talk = SessionPair(client, server)
            var plain: [UInt8] = []
            var out: [UInt8] = []
            talk.callee.receive(Array(first.prefix(count)).span, plain: &plain, out: &out)
            #expect(talk.callee.state == .handshaking && out.isEmpty && plain.isEmpty)
        }
    }

    /// One changed byte anywhere in either direction: it fails or it waits, and nobody hears
    /// anything but what was said.
    @Test func changedBytesAreNeverHeard() throws {
        var generator = SeededGenerator(seed: 11, name: "tls")
        let (client, server) = (try client(), try server())
        let words = (0..<40_000).map { UInt8(truncatingIfNeeded: $0 / 3) }
        for _ in 0..<60 {
            let talk = SessionPair(client, server)
            let isEarly = generator.below(2) == 0
            if !isEarly { talk.transfer() }
            if !isEarly { talk.caller.send(words.span, out: &talk.toCallee) }
            let place = Int(generator.below(UInt64(talk.toCallee.count)))
            talk.toCallee[place] ^= UInt8(1 + generator.below(255))
            talk.transfer()
            if isEarly {
                #expect(!(talk.isOpen && talk.callee.state == .handshaking))
            } else {
                #expect(words.starts(with: talk.receivedByCallee))
                #expect(talk.receivedByCallee.count < words.count)
            }
        }
    }

    /// Bytes of chance, with and without a record's head in front, at every stage.
    @Test func garbageNeverOpensAndNeverCrashes() throws {
        var generator = SeededGenerator(seed: 7, name: "garbage")
        let (client, server) = (try client(), try server())
        for round in 0..<200 {
            let talk = SessionPair(client, server)
            if round % 4 == 0 { talk.transfer() }
            let size = 1 + Int(generator.below(3000))
            var bytes = (0..<size).map { _ in UInt8(truncatingIfNeeded: generator.next()) }
            if round % 2 == 0, size > 5 {
                let kind = UInt8(0x14 + generator.below(4))
                bytes.replaceSubrange(
                    0..<5, with: [kind, 3, 3, UInt8((size - 5) >> 8), UInt8((size - 5) & 255)])
            }
            talk.callee.receive(bytes.span, plain: &talk.receivedByCallee, out: &talk.toCaller)
            talk.caller.receive(bytes.span, plain: &talk.receivedByCaller, out: &talk.toCallee)
            if round % 4 != 0 { #expect(talk.callee.state != .open) }
            #expect(talk.receivedByCallee.isEmpty && talk.receivedByCaller.isEmpty)
            talk.callee.receive(bytes.span, plain: &talk.receivedByCallee, out: &talk.toCaller)
            talk.callee.shutDown(&talk.toCaller)
        }
    }

    @Test func nothingIsTakenAfterAFailure() throws {
        let talk = SessionPair(try client(), try server())
        talk.callee.receive([9].span, plain: &talk.receivedByCallee, out: &talk.toCaller)
        talk.transfer()
        #expect(talk.callee.state == .failed(.notTLS) && talk.caller.state == .handshaking)
    }
}
