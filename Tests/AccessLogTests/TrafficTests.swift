import AccessLog
import Base
import Prometheus
import Testing
import Wire

@Suite struct TrafficTests {
    private var machine = Machine()
    private var traffic: MachineTraffic { machine.meter.traffic(at: machine.now) }

    private var metrics: [String] {
        var page = Exposition()
        TrafficMetrics.collect(traffic, into: &page)
        return String(decoding: page.bytes, as: UTF8.self).split(separator: "\n").map(String.init)
    }

    private mutating func send(errors: Int, good: Int = 0, seconds: Int = 1) {
        for _ in 0..<seconds {
            machine.receive(Line(status: 500), times: errors)
            machine.receive(Line(), times: good)
            machine.tick()
        }
    }

    @Test mutating func eachDomainHasItsRequestsErrorsAndLatency() {
        machine.receive(Line(path: "/api"), times: 19)
        machine.receive(Line(status: 502, state: "SH", duration: 3_002, path: "/api"))
        machine.receive(Line(status: 404, state: "LR", host: "other.test"))
        machine.receive(Line.failure(0, "PR", "SSL handshake failure"))
        machine.tick()
        let labels = #"project="shop",domain="shop.test/api""#
        for sample in [
            #"requests_total{\#(labels),status="2xx"} 19"#,
            #"requests_total{\#(labels),status="5xx"} 1"#,
            #"requests_total{project="",domain="",status="4xx"} 1"#,
            #"response_seconds_bucket{\#(labels),le="0.025"} 19"#,
            #"response_seconds_bucket{\#(labels),le="+Inf"} 20"#,
            #"response_seconds_sum{\#(labels)} 3.19"#,
        ] {
            #expect(metrics.contains("martlet_ingress_" + sample), "\(sample)")
        }
        #expect(!metrics.contains { $0.contains(#""shop.test""#) })
        let part = TrafficReport.recent(traffic, under: "shop:", at: machine.now)
        let rows = TrafficReport.json(part + part).items ?? []
        #expect(rows.map { $0["domain"]?.text } == ["*.shop.test", "shop.test", "shop.test/api"])
        #expect(
            rows.last?.line
                == #"{"domain":"shop.test/api","requests":40,"client_errors":0,"server_errors":2,"mean_ms":159,"p95_ms":25}"#
        )
    }

    @Test mutating func totalsOutlastARestartButNotTheirOwner() {
        send(errors: 0, good: 3)
        let saved = traffic
        machine.tick(seconds: 300)
        #expect(traffic.domains.allSatisfy { $0.recent == nil })
        #expect(
            TrafficReport.recent(saved, under: "shop:", at: machine.now).allSatisfy {
                $0.recent == nil
            })
        machine.meter = TrafficMeter(after: traffic)
        machine.serve()
        send(errors: 0, good: 1)
        #expect(metrics.contains { $0.hasSuffix(#"domain="shop.test",status="2xx"} 4"#) })
        machine.serve(owner: "next")
        #expect(!metrics.contains { $0.contains("shop.test") })
    }

    @Test mutating func aHandfulOfErrorsOrHalfOfThemIsNoFailure() {
        send(errors: 19)
        machine.tick(seconds: 300)
        send(errors: 10, good: 10, seconds: 30)
        #expect(machine.meter.failing == [])
        send(errors: 11, good: 9)
        #expect(machine.meter.failing == ["shop.test"])
    }

    @Test(arguments: [
        Line(status: 503, state: "LR"), Line(status: 503, state: "PR"),
        Line(status: 503, state: "CC"),
        Line(status: 500, host: "other.test"),
    ])
    mutating func whatTheServiceHasNotCausedIsNoFailure(line: Line) {
        machine.receive(line, times: 50)
        machine.tick()
        #expect(machine.meter.failing == [])
    }

    @Test mutating func redirectsDoNotHideAFailure() {
        machine.receive(Line(status: 308, state: "LR"), times: 50)
        machine.receive(Line(status: 503, state: "SC", server: "-:-"), times: 20)
        machine.tick()
        #expect(machine.meter.failing == ["shop.test"])
    }

    @Test mutating func aStoppedServiceDoesNotFailEvenWhenItStartsAgain() {
        send(errors: 19)
        machine.serve(hasInstances: false)
        machine.receive(Line(status: 503, state: "SC", server: "-:-"), times: 100)
        machine.tick()
        machine.serve()
        send(errors: 1, seconds: 5)
        #expect(machine.meter.failing == [])
    }

    @Test mutating func aFailureEndsWithGoodAnswersOrWithSilence() {
        send(errors: 1, seconds: 20)
        send(errors: 4, good: 6, seconds: 20)
        #expect(machine.meter.failing == ["shop.test"])
        send(errors: 0, good: 10)
        #expect(machine.meter.failing == [])
        send(errors: 20)
        machine.tick(seconds: 119)
        #expect(machine.meter.failing == ["shop.test"])
        machine.tick()
        #expect(machine.meter.failing == [])
        send(errors: 1, seconds: 19)
        #expect(machine.meter.failing == [])
    }

    @Test mutating func aDomainThatComesAndGoesCostsFewWrites() {
        var lists: [[String]] = [[]]
        for second in 0..<150 {
            send(errors: second % 2 * 50, good: (1 - second % 2) * 50)
            if machine.meter.failing != lists.last { lists.append(machine.meter.failing) }
        }
        #expect((2...11).contains(lists.count))
    }
}
