import Base
import DNS
import Testing

@testable import Names

@Suite struct ForwardingTests {
    private static let name = DomainName("a.example")!
    private static let target = DomainName("b.example")!
    private let question = Question(name, .a, id: 1)

    private static func address(_ ttl: UInt32, _ last: Int = 1) -> Record {
        Record(name, ttl, .address(IPAddress("10.0.0.\(last)")!))
    }

    private static func soa(_ ttl: UInt32, minimum: UInt32) -> [Record] {
        let soa = Authority(server: target, mailbox: target, serial: 1, negative: minimum)
        return [Record(DomainName("example")!, ttl, .authority(soa))]
    }

    private static let alias = [Record(name, 3_600, .alias(target))]

    private func reply(_ message: [UInt8]) -> UpstreamReply {
        UpstreamReply(message.span, to: question)
    }

    private func relayed(_ message: [UInt8]) throws -> RelayedAnswer {
        RelayedAnswer(message, try #require(read(message)), to: question)
    }

    private func encoded(_ answer: Answer) -> [UInt8] { answer.encoded(to: question, limit: 9_000) }

    @Test(arguments: [
        (Answer(alias, code: .noSuchName, authority: soa(1, minimum: 60)), 1),
        (Answer(alias, authority: soa(60, minimum: 2)), 2), (Answer(alias), 0),
        (Answer(alias, code: .noSuchName), 0), (Answer(), 0),
        (Answer(code: .noSuchName, authority: soa(99_999, minimum: 99_999)), 10_800),
        (Answer([address(60), address(5, 2)]), 5), (Answer([address(1 << 31)]), 0),
        (Answer([address(999_999)]), 86_400), (Answer([address(60)], code: .failed), 0),
        (Answer([address(60)], authority: [Record(target, 7, .nameServer(name))]), 7),
    ])
    func lifetimes(_ answer: Answer, _ seconds: Int) throws {
        #expect(try relayed(encoded(answer)).lifetime == seconds)
    }

    @Test func cachedAnswersAgeAndExpire() throws {
        var cache = UpstreamCache()
        let answer = Answer([Self.address(90), Self.address(60, 2)])
        cache.store(try relayed(encoded(answer)), for: question, at: .zero)
        let hit = cache.answer(question, at: .zero + .seconds(20))?.encoded(
            to: question, limit: 512)
        let response = try #require(hit.flatMap(read))
        #expect(response.records.map(\.timeToLive) == [40, 40] && !response.isAuthoritative)
        let expired = cache.answer(question, at: .zero + .seconds(60))
        let other = cache.answer(Question(Self.name, .aaaa, id: 1), at: .zero)
        #expect(expired == nil && other == nil)
    }

    @Test func optionsOfOneHopAreNotRelayed() throws {
        let plain = encoded(Answer([Self.address(60)]))
        let answer = try relayed(plain.dropLast(2) + [0, 12, 0, 10, 0, 8] + "a cookie".utf8)
        #expect(answer.encoded(to: question, limit: 512) == plain)
        var old = question
        (old.extras, old.id) = (nil, 0x1234)
        #expect(
            answer.encoded(to: old, limit: 512)
                == Answer([Self.address(60)]).encoded(to: old, limit: 512))
    }

    @Test func onlyMissingAnswersSetTheTruncationFlag() throws {
        let many = (1...60).map { Self.address(60, $0) }
        for (answer, count) in [(Answer(many), 0), (Answer([many[0]], additional: many), 1)] {
            let message = try relayed(encoded(answer)).encoded(to: question, limit: 512)
            let response = try #require(read(message))
            #expect(response.records.count == count && response.isCut == (count == 0))
            #expect(message.suffix(11) == encoded(answer).suffix(11), "the OPT record stays")
        }
    }

    @Test func repliesAreClassified() {
        let answer = Answer((1...60).map { Self.address(60, $0) })
        #expect(reply(answer.encoded(to: question, limit: 512)) == .incomplete)
        #expect(reply(Array(encoded(answer).prefix(100))) == .incomplete)
        #expect(reply(encoded(Answer(code: .badVersion))) == .failure(nil))
        let query = question.encoded
        #expect(reply(Question.refusal(of: query.span, .malformed)) == .rejectsEDNS)
        #expect(reply(Question.refusal(of: query.span, .refused)) == .failure(nil))
        for other in [Question(Self.name, .a, id: 2), Question(Self.target, .a, id: 1)] {
            #expect(reply(answer.encoded(to: other, limit: 4_096)) == .unrelated)
        }
    }

    @Test func aSilentServerGoesLastAndIsProbed() {
        func at(_ seconds: UInt64) -> Instant { .zero + .seconds(seconds) }
        var servers = UpstreamServers<Int>()
        servers.configure([1, 2])
        let failures = [2, 3].map { servers.failed(1, since: at(1), at: at($0)) }
        #expect(failures == [true, false] && servers.order == [2, 1])
        let probes = [6, 7, 8, 12].map { servers.takeProbes(at: at($0)) }
        #expect(probes == [[], [1], [], [1]])
        _ = servers.responded(2, at: at(13))
        let slowName = servers.failed(2, since: at(12), at: at(14))
        let silence = servers.failed(2, since: at(14), at: at(16))
        #expect(!slowName && silence && servers.order == [2, 1])
        let isBack = servers.responded(1, at: at(17))
        #expect(isBack && servers.order == [1, 2])
    }
}
