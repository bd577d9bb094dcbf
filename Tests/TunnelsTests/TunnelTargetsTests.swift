import Client
import EventLoop
import Testing
import Tunnels
import Wire

private func ports(of host: String, in targets: TunnelTargets) -> [UInt16] {
    [22, 2379, 2380, 2385, 2386, 2387, 2390].filter { targets.contains(.host(host, port: $0)) }
}

private func targets(_ prefix: [UInt8], _ value: [UInt8]) -> TunnelTargets {
    var targets = TunnelTargets()
    targets.add(KeyValue(key: prefix + Array("w1".utf8), value: value))
    return targets
}

@Suite struct TunnelTargetsTests {
    @Test func aMemberHasFourPorts() {
        var targets = TunnelTargets()
        targets.add(
            MemberInfo(
                peerAddress: "10.0.0.1:2380",
                clientAddresses: ["10.0.0.1:2390", "127.0.0.1:2390", "unix:/run/store"]))
        #expect(ports(of: "10.0.0.1", in: targets) == [2385, 2386, 2387, 2390])
        #expect(ports(of: "10.0.0.2", in: targets).isEmpty)
        #expect(ports(of: "127.0.0.1", in: targets).isEmpty)
        #expect(!targets.contains(.unix("/run/store")))
    }

    @Test func anOfflineWorkerIsKnownByItsIdentity() {
        let identity = Array(#"{"role":"worker","addresses":["fd00::4"]}"#.utf8)
        #expect(ports(of: "fd00::4", in: targets(SystemKeys.identities, identity)) == [2385, 2387])
    }

    @Test func aWorkerCannotChooseAPort() {
        let record = MachineRecord(listen: "10.0.0.4:22").encoded
        #expect(ports(of: "10.0.0.4", in: targets(SystemKeys.machines, record)) == [2385, 2387])
    }

    @Test(arguments: [
        "127.0.0.2", "0.0.0.0", "169.254.0.9", "224.0.0.1", "::1", "::ffff:127.0.0.1", "fe80::1",
        "localhost", "",
    ])
    func aWorkerCannotClaimALocalAddress(_ host: String) {
        #expect(
            targets(SystemKeys.machines, MachineRecord(address: host).encoded) == TunnelTargets())
    }
}
