import Base
import Records
import Scheduling
import Testing
import Wire

@Suite struct DispatcherTests {
    @Test func writesAreConditionalOnTheElectionKey() {
        var harness = DispatcherHarness()
        guard case .transact(let request)? = harness.calls[.commit] else {
            _ = Issue.record("nothing is committed")
            return
        }
        #expect(request.compare.first == Compare(target: .create, key: [1], number: 3))
        harness.reply(.commit, .committed(false))
        harness.reply(.verifyLeadership, .pairs([]))
        #expect(harness.watches.isEmpty && harness.calls.isEmpty)
    }

    /// Its late reply would otherwise start a second sequence of writes.
    @Test func aReloadCancelsTheOpenWrite() {
        var harness = DispatcherHarness()
        harness.send(.store(.update(prefix: SystemKeys.reports, .snapshot([]))))
        #expect(harness.calls.isEmpty && harness.watches == Dispatcher.prefixes.dropLast())
    }

    @Test func aSlowWatchDoesNotBringBackAReplacedAssignment() throws {
        var harness = DispatcherHarness()
        func deliver(_ pairs: [KeyValue], under prefix: [UInt8]) {
            let events = pairs.map { Event(type: .put, kv: $0) }
            harness.send(.store(.update(prefix: prefix, .changes(events))))
        }
        func commit() -> [KeyValue] {
            var pairs: [KeyValue] = []
            while case .transact(let request)? = harness.calls[.commit] {
                for case .put(let put)? in request.success.map(\.operation)
                where put.key.starts(with: SystemKeys.assignments) {
                    pairs.append(KeyValue(key: put.key, value: put.value))
                }
                harness.reply(.commit, .committed(true))
            }
            return pairs
        }
        let first = commit()
        let unit = DesiredUnitRecord(text: "[Service]\nExecStart=/bin/new\n", target: .launched)
        deliver(
            [KeyValue(key: SystemKeys.units + Array("a.service".utf8), value: unit.encoded)],
            under: SystemKeys.units)
        let second = commit()
        try #require(first.count == 1 && second.count == 1)
        for pairs in [first, second] {
            deliver(pairs, under: SystemKeys.assignments)
            #expect(commit().isEmpty)
        }
        // The same value counts if another client writes it later.
        deliver(first, under: SystemKeys.assignments)
        #expect(commit() == second)
    }

    @Test func aRefusedPlanIsReportedUntilOneIsStored() {
        var harness = DispatcherHarness()
        harness.reply(.commit, .failed(.invalidArgument, "too large"))
        harness.load()
        #expect(harness.dispatcher.refusal == "too large" && harness.calls[.commit] == nil)
        harness.wait(1)
        #expect(harness.dispatcher.refusal == "too large")
        harness.reply(.commit, .committed(true))
        #expect(harness.dispatcher.refusal == nil)
    }

    @Test func aRestoreEndsTheLeadership() {
        var harness = DispatcherHarness()
        harness.send(.store(.clusterChanged))
        #expect(harness.watches.isEmpty && harness.calls.isEmpty)
        harness.wait(1)
        #expect(Array(harness.calls.keys) == [.grant])
    }

    @Test(arguments: [false, true]) func aMachineWithoutItsMemberStaysWhileItAnswers(
        isReached: Bool
    ) throws {
        var harness = DispatcherHarness()
        let expiry = Event(type: .delete, kv: KeyValue(key: DispatcherHarness.machineKey))
        harness.send(.store(.update(prefix: SystemKeys.machines, .changes([expiry]))))
        harness.send(.probed(try #require(harness.probes.first), isReached: isReached))
        harness.wait(2)
        #expect(harness.dispatcher.isPresent("m2") == isReached)
    }

    @Test func aLeaderRevokesItsLeaseBeforeItStops() {
        var harness = DispatcherHarness()
        harness.send(.stop)
        #expect(harness.calls == [.revoke: .revoke(lease: 7)] && !harness.isStopped)
        harness.reply(.revoke, .failed(nil, "timeout"))
        #expect(harness.isStopped)
    }
}
