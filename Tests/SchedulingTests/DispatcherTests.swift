import Base
import Records
import Scheduling
import Testing
import Wire

/// Drives a `Dispatcher` that has been elected, with one machine and one unit to place.
private struct DispatcherHarness {
    static let machineKey = SystemKeys.machines + Array("m2".utf8)

    var dispatcher = Dispatcher(machine: "m1", isBalancing: false, seed: 1)
    var now = Instant.zero + .seconds(1)
    var calls: [Dispatcher.Call: StoreRequest] = [:]
    var watches: [[UInt8]] = []
    var probes: [Dispatcher.Probe] = []
    var isStopped = false

    init() {
        send(.start)
        reply(.grant, .granted(lease: 7, ttl: 5))
        reply(.campaign, .elected(key: [1], token: 3))
        let machine = MachineRecord(id: "2", cpu: 1_000, memory: 1 << 30, listen: "10.0.0.2:2385")
        let unit = DesiredUnitRecord(text: "[Service]\nExecStart=/bin/true\n", target: .launched)
        let pairs = [
            KeyValue(key: Self.machineKey, value: machine.encoded),
            KeyValue(key: SystemKeys.units + Array("a.service".utf8), value: unit.encoded),
        ]
        for prefix in Dispatcher.prefixes {
            #expect(watches.contains(SystemKeys.units) == (prefix == SystemKeys.units))
            send(
                .store(
                    .update(prefix: prefix, .snapshot(pairs.filter { $0.key.starts(with: prefix) }))
                ))
        }
    }

    mutating func reply(_ call: Dispatcher.Call, _ reply: StoreReply) {
        #expect(calls.removeValue(forKey: call) != nil, "\(call) is open")
        send(.store(.reply(call, reply)))
    }

    mutating func send(_ event: Dispatcher.Event) {
        perform(dispatcher.step(event, at: Time(now: now, wall: 0)))
        wait(0)
    }

    mutating func wait(_ seconds: UInt64) {
        now = now + .seconds(seconds)
        for _ in 0..<10 where dispatcher.due <= now {
            perform(dispatcher.tick(at: Time(now: now, wall: 0)))
        }
    }

    private mutating func perform(_ effects: [Dispatcher.Effect]) {
        for effect in effects {
            switch effect {
            case .store(.call(let call, let request, _)): calls[call] = request
            case .store(.cancel(let call)): calls[call] = nil
            case .store(.watch(let prefix)): watches.append(prefix)
            case .store(.unwatchAll): watches = []
            case .probe(let probe): probes.append(probe)
            case .stopped: isStopped = true
            case .store, .planned, .log: break
            }
        }
    }
}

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
