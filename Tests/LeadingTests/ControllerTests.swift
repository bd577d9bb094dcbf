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

    @Test func everyCandidateSavesTheWebhookUntilItIsRemoved() {
        var candidate = Candidate(.notifications)
        for pairs in [[webhook], [webhook], []] {
            candidate.update(webhook.key, .snapshot(pairs))
            candidate.pass()
        }
        #expect(candidate.others == [.saveWebhook("http://a.test/"), .saveWebhook(nil)])
    }

    @Test func aMemberThatStartsWithoutAQuorumCallsTheWebhook() {
        var candidate = Candidate(.notifications, hasQuorum: false, savedWebhook: "http://a.test/")
        candidate.pass(.seconds(30))
        let bodies = candidate.others.map {
            if case .request(_, "http://a.test/", let body?) = $0 { body } else { "" }
        }
        #expect(bodies.count == 1 && bodies[0].contains("store/quorum"))
    }

    @Test func aRequestOutlastsAnInterruptionAndDoesNotHoldUpTheHeartbeat() {
        var candidate = Candidate(.notifications, savedWebhook: "http://a.test/")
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
