import Base
import Records
import Scheduling
import Testing
import Wire

/// Drives a `Dispatcher` that has been elected, with one machine and by default one unit to place.
struct DispatcherHarness {
    static let machineKey = SystemKeys.machines + Array("m2".utf8)

    var dispatcher = Dispatcher(machine: "m1", isBalancing: false, seed: 1)
    var now = Instant.zero + .seconds(1)
    var calls: [Dispatcher.Call: StoreRequest] = [:]
    var watches: [[UInt8]] = []
    var probes: [Dispatcher.Probe] = []
    var isStopped = false

    init(_ stored: [KeyValue]? = nil) {
        send(.start)
        reply(.grant, .granted(lease: 7, ttl: 5))
        reply(.campaign, .elected(key: [1], token: 3))
        load(stored)
    }

    mutating func load(_ stored: [KeyValue]? = nil) {
        let machine = MachineRecord(id: "2", cpu: 1_000, memory: 1 << 30, listen: "10.0.0.2:2385")
        let unit = DesiredUnitRecord(text: "[Service]\nExecStart=/bin/true\n", target: .launched)
        let usual = [KeyValue(key: SystemKeys.units + Array("a.service".utf8), value: unit.encoded)]
        let pairs = [KeyValue(key: Self.machineKey, value: machine.encoded)] + (stored ?? usual)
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
