import Base
import ClusterModel
import Ingress
import IngressModel
import NetworkModel
import Plans
import Testing
import UnitFiles
import Wire

struct PortTests {
    private var cluster = IngressCluster()

    init() {
        cluster.submit("git:web.service", "\nIngressPort=2222")
        cluster.register("git:web.service", at: "10.0.0.1")
    }

    private var serving: [DomainStatus.Serving] {
        cluster.view.domainStatuses(in: nil, at: .zero).map(\.serving)
    }

    @Test mutating func aPortIsServedWithoutACertificate() {
        let text = ProxyConfig(cluster.sites, after: nil).text
        #expect(ProxyConfig.ports(in: text) == [2222] && text.contains(" 10.0.0.1:80 "))
        #expect(cluster.view.network.ingress?.ports.map(\.name) == ["2222/tcp"])
        #expect(cluster.view.ingress.hosts == [] && !text.contains(" check inter "))
        #expect(!cluster.keys.keys.contains { $0.starts(with: SystemKeys.domains) })
        cluster.serve()
        #expect(serving == [.served])
        cluster.submit("git:web.service", nil)
        #expect(cluster.view.ingress.domains.isEmpty && cluster.view.network.ingress?.ports == [])
    }

    @Test mutating func itBelongsToOneNamespaceForEachProtocol() {
        cluster.submit("a:web.service", "\nIngressPort=2222")
        cluster.submit("b:web.service", "\nIngressPort=2222\nProtocol=udp")
        #expect(cluster.view.network.ingress?.ports.map(\.namespace) == ["git", "b"])
        #expect(
            serving[0]
                == .failed(
                    "'2222/tcp' belongs to 'git:web.service', and two namespaces cannot share a port"
                ))
    }

    @Test mutating func aConfinedProjectNeedsTheGrant() {
        for (grants, ports) in [(["port=2222/udp"], 0), (["port=2222"], 1)] {
            cluster.set(Confinement.key(of: "git"), Confinement(grants: grants))
            cluster.plan()
            #expect(cluster.view.network.ingress?.ports.count == ports)
        }
    }

    @Test mutating func oneThatAnotherProgramHasIsLeftOutAndReported() {
        var state = cluster.state()
        state.takenPorts = [2222]
        let sites = state.sites(at: .zero)
        #expect(ProxyConfig.ports(in: ProxyConfig(sites, after: nil).text) == [])
        cluster.serve()
        cluster.set(
            SystemKeys.ingressStatuses + "m2".utf8,
            IngressStatus(
                isServing: true, generation: sites.generation, domainFailures: sites.failures))
        #expect(
            serving == [.failed("'m2' cannot serve it: another program or a unit has port 2222")])
    }

    @Test func aPortIsTakenUnlessTheRunningProxyWasGivenIt() {
        var ports = TakenPorts(config: ProxyConfig(cluster.sites, after: nil).text)
        #expect(ports.among([25, 2222], listening: [25, 2222], isProxyRunning: true) == [25])
        #expect(ports.among([25, 2222], listening: [25, 2222], isProxyRunning: true) == [25])
        // The other program ends, and haproxy takes the port.
        #expect(ports.among([25, 2222], listening: [2222], isProxyRunning: true) == [])
        #expect(ports.among([25, 2222], listening: [25, 2222], isProxyRunning: true) == [])
        // Another program has taken a port while haproxy was down, and keeps it.
        #expect(ports.among([25, 2222], listening: [2222], isProxyRunning: false) == [2222])
        #expect(ports.among([25, 2222], listening: [25, 2222], isProxyRunning: true) == [2222])
    }

    @Test mutating func udpNeedsTheContainerNetwork() {
        cluster.submit("dns.service", "\nIngressPort=53\nProtocol=udp")
        #expect(cluster.sites.failures.map(\.domain) == ["53/udp"])
    }
}
