import Base
import DNS
import Testing

func read(_ message: [UInt8]) -> Response? { Response(reading: message.span) }

/// Messages as others see them.
@Suite struct DNSTests {
    static let web = DomainName("web.service.martlet")!

    static func question(_ name: String, _ type: RecordType = .a) -> Question {
        Question(DomainName(name)!, type, id: 7)
    }

    /// Every kind of record comes back as it was written.
    @Test func recordsSurviveTheWire() throws {
        let target = try #require(DomainName("m1.node.martlet"))
        let authority = Authority(server: target, mailbox: Self.web, serial: 5, negative: 30)
        let contents: [Record.Content] = [
            .address(try #require(IPAddress("10.0.0.1"))),
            .address(try #require(IPAddress("fd00::1"))), .alias(target), .pointer(target),
            .nameServer(target), .service(priority: 1, weight: 2, port: 80, target: target),
            .mail(preference: 3, exchange: target), .text(["port=80", ""]), .authority(authority),
            .other(RecordType(rawValue: 99), [1, 2, 3]),
        ]
        let records = contents.map { Record(Self.web, 60, $0) }
        let question = Self.question("web.service.martlet", .any)
        let message = Answer(records, authority: records, additional: records)
            .encoded(to: question, limit: 4096)
        let response = try #require(read(message))
        #expect(question.isAnswered(by: response))
        #expect(response.records == records)
        #expect(response.authority == records && response.additional == records)
        #expect(response.times.count == 30)
        #expect(response.isAuthoritative && !response.isCut)
    }

    @Test func lettersComeBackAsTheyWereAsked() throws {
        var message = Self.question("web.service.martlet").encoded
        message[13] = UInt8(ascii: "W")
        message[15] = UInt8(ascii: "B")
        let question = try Question(reading: message.span)
        #expect(question.name == Self.web)
        let record = Record(Self.web, 0, .address(try #require(IPAddress("10.0.0.1"))))
        let answer = Answer([record, record]).encoded(to: question, limit: 512)
        #expect(answer[12...].starts(with: message[12..<33]))
        // Each record's name is two bytes that point to the question's.
        #expect(answer.count == message.count + 2 * 16)
    }

    @Test func whatDoesNotFitIsSaidToBeMissing() throws {
        var question = Self.question("web.service.martlet")
        question.extras = nil
        let records = (0..<100).map {
            Record(Self.web, 0, .address(IPAddress("10.0.0.\($0)")!))
        }
        let message = Answer(records).encoded(to: question, limit: question.datagram)
        let response = try #require(read(message))
        #expect(message.count <= 512 && response.isCut)
        #expect(response.records == Array(records.prefix(response.records.count)))
        #expect(response.records.count == 29)
        // What is only helpful is left out in silence.
        let kind = Answer([records[0]], additional: records).encoded(to: question, limit: 512)
        #expect(read(kind)?.isCut == false)
    }

    @Test func whatIsNoQuestionIsToldSo() {
        let good = Self.question("a.b").encoded
        func fault(_ change: (inout [UInt8]) -> Void) -> Question.Fault? {
            var message = good
            change(&message)
            do throws(Question.Fault) {
                _ = try Question(reading: message.span)
                return nil
            } catch {
                return error
            }
        }
        #expect(fault { _ in } == nil)
        #expect(fault { $0.removeLast($0.count - 11) } == .mute)
        #expect(fault { $0[2] |= 0x80 } == .mute)
        #expect(fault { $0[2] |= 0x10 } == .refused(.notImplemented))
        #expect(fault { $0[5] = 0 } == .refused(.malformed))
        #expect(fault { $0.removeLast() } == .refused(.malformed))
        // A name that leads to itself.
        #expect(fault { $0.replaceSubrange(12..<14, with: [0xC0, 12]) } == .refused(.malformed))
        #expect(
            Question.refusal(of: good.span, .malformed) == [0, 7, 0x81, 1] + [
                0, 0, 0, 0, 0, 0, 0, 0,
            ])
    }

    @Test func namesAndAddresses() throws {
        #expect(DomainName("") == DomainName([]) && DomainName(".") == DomainName([]))
        #expect(DomainName("A.b.") == DomainName(["a", "b"]))
        #expect(DomainName("a..b") == nil && DomainName("É") == DomainName(["É"]))
        #expect(DomainName(String(repeating: "a", count: 64)) == nil)
        #expect(DomainName(Array(repeating: "abc", count: 64).joined(separator: ".")) == nil)
        #expect(IPAddress("10.0.0") == nil && IPAddress("fd00::1%eth0") == nil)
        #expect(IPAddress("FD00:0::1")?.description == "fd00::1")
        let four = try #require(IPAddress("10.1.2.3"))
        #expect("\(DomainName(back: four))" == "3.2.1.10.in-addr.arpa.")
        #expect(RecordType("srv") == .srv && RecordType("TYPE65")?.description == "TYPE65")
        #expect(RecordType("nonsense") == nil)
    }
}
