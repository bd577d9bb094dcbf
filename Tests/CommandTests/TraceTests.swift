import Base
import EventLoop
import Testing
import Wire

@Suite struct TraceTests {
    let stage = CommandHarness()

    private func offer(_ machine: String, _ address: Address, _ condition: ServiceCondition) {
        guard case .host(let host, let port) = address else { return }
        let instance = Instance(
            service: "web", machine: machine, unit: "web.service", address: host,
            port: UInt32(port), condition: condition,
            reason: condition == .failing ? "status 500" : "")
        let key = SystemKeys.services + Array("web/\(machine)/web.service/80".utf8)
        stage.run([
            "store", "put", Base64.encode(key), Base64.encode(instance.encoded), "--base64",
        ])
    }

    @Test func everyStepIsShown() throws {
        // Equals are asked in the order of their places.
        let doors = try (0..<2)
            .map { _ in
                try Listener.open(on: stage.loop, .host("127.0.0.1", port: 0)) { $0.close() }
            }
            .sorted { "\($0.address)" < "\($1.address)" }
        let (shut, open) = (doors[0], doors[1])
        shut.close()
        offer("m1", shut.address, .healthy)
        offer("m2", open.address, .healthy)
        offer("m3", open.address, .failing)
        #expect(stage.run(["trace", "web"]) == 0)
        for words in [
            "3 instances of 'web'", "failing: status 500", "2 instances can receive traffic",
            "\(shut.address) by round-robin",
            "\(shut.address) failed: connection refused",
            "\(open.address) connected in",
        ] { #expect(stage.out.contains(words), "\(stage.out)") }
        #expect(stage.run(["trace", "web", "--json"]) == 0)
        #expect(stage.out.hasSuffix("\"connected\":true}\n"))
        open.close()
    }

    @Test func whatIsNotThereIsSaid() {
        #expect(stage.run(["trace", "nothing"]) == 1)
        #expect(stage.out.contains("service 'nothing' not found"))
        #expect(stage.run(["trace", "a/b"]) == 2)
    }
}
