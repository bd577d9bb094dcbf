import Base
import ClusterModel
import Leading
import Scheduling
import Testing
import Timeline
import Wire

@Suite struct ControllerTests {
    private let machine = KeyValue(
        key: SystemKeys.machines + "m1".utf8, value: MachineRecord(address: "10.0.0.1").encoded)
    private let webhook = KeyValue(key: SystemKeys.webhookURL, value: Array("http://a.test/".utf8))

    @Test func aNewLeaderWritesTheEventsThatItSawAndTrimsTheTimeline() throws {
        var candidate = Candidate(.timeline)
        candidate.put(machine.key, machine.value)
        candidate.pass()
        #expect(candidate.calls.isEmpty)
        candidate.lead()
        let first = try #require(candidate.transactions.first)
        candidate.reply(.committed(false))
        #expect(candidate.transactions == [first] && first.compare == [Candidate.election])
        candidate.reply(.committed(true))
        candidate.reply(.range(RangeResponse(count: Int64(Timeline.capacity) + 1)))
        candidate.reply(.range(RangeResponse(kvs: [KeyValue(key: Timeline.prefix + [1])])))
        let range = DeleteRangeRequest(key: Timeline.prefix, rangeEnd: Timeline.prefix + [1, 0])
        let deletion = TxnRequest(
            compare: [Candidate.election], success: [Operation(operation: .deleteRange(range))])
        #expect(candidate.transactions == [deletion])
    }

    @Test(arguments: [false, true]) func anImageIsCollectedOnlyAfterACompleteReading(fails: Bool) {
        let image = KeyValue(
            key: ImageKey(.image, "shop@sha256:00", in: "").key,
            value: PushedImage(unusedSince: 1).encoded)
        var candidate = Candidate(.images)
        candidate.put(image.key, image.value)
        candidate.lead()
        #expect(candidate.calls.count == 1)
        candidate.reply(.range(RangeResponse(header: ResponseHeader(revision: 40))))
        while case .scan(let prefix)? = candidate.calls.first?.request {
            let pairs = image.key.starts(with: prefix) ? [image] : []
            candidate.reply(fails && prefix == SystemKeys.units ? .failed(nil, "") : .pairs(pairs))
        }
        let numbers = candidate.transactions.flatMap(\.compare).map(\.number)
        #expect(Set(numbers) == (fails ? [] : [41, Candidate.election.number]))
    }

    @Test func aMemberThatStartsWithoutAQuorumCallsTheWebhook() throws {
        var candidate = Candidate(.notifications, hasQuorum: false)
        candidate.pass()
        for _ in 1...2 { candidate.reply(.failed(nil, "the store is starting")) }
        candidate.pass(.seconds(5))
        while case .range(let range)? = candidate.calls.first?.request, candidate.others.isEmpty {
            try #require(range.serializable)
            let pairs = [webhook, machine].filter { $0.key.starts(with: range.key) }
            candidate.reply(.range(RangeResponse(kvs: pairs)), thenPass: .seconds(1))
        }
        candidate.pass(.seconds(30))
        let bodies = candidate.others.map {
            if case .request(_, "http://a.test/", let body?) = $0 { body } else { "" }
        }
        #expect(bodies.count == 1 && bodies[0].contains("store/quorum"))
    }

    @Test func aRequestOutlastsAnInterruptionAndDoesNotHoldUpTheHeartbeat() {
        var candidate = Candidate(.notifications)
        candidate.put(webhook.key, webhook.value)
        candidate.lead()
        candidate.update(SystemKeys.units, .interrupted("no leader"))
        candidate.put(SystemKeys.heartbeatURL, Array("http://b.test/".utf8))
        candidate.pass()
        #expect(candidate.others.count == 1)
        candidate.update(SystemKeys.units, .changes([]))
        candidate.pass()
        let urls = candidate.others.map { if case .request(_, let url, _) = $0 { url } else { "" } }
        #expect(urls == ["http://a.test/", "http://b.test/"])
    }
}
