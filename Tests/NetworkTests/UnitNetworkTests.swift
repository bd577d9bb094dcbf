import Base
import ServiceRegistration
import Testing
import UnitFiles

@Suite struct UnitNetworkTests {
    private static let web = "[Container]\nImage=web\n[X-Service]\nPort=80\n"

    private func install(_ text: String, isOnNetwork: Bool = true) throws -> (
        source: String, service: ServiceRegistration
    ) {
        let (file, name) = (UnitFile(text), try UnitName("shop:web"))
        let address =
            isOnNetwork && UnitAddress.isWanted(by: file, of: name)
            ? UnitAddress("10.24.16.9", in: "net") : nil
        let ports = try #require(HostPorts(file, of: name, address: address) { _ in false })
        let sections = ServiceSections(
            [text, ports.settings].map { ("", Array($0.utf8)) }, unit: name.description)
        return (
            Quadlet(file, of: name)?.source(hostPorts: ports.ports, address: address) ?? "",
            try #require(sections.services.first)
        )
    }

    @Test func aUnitKeepsItsAutomaticPortWhenItsFirstChoiceBecomesFree() throws {
        let (file, name) = (UnitFile("[X-Service]\nPort=auto"), try UnitName("web.service"))
        let first = try #require(HostPorts(file, of: name) { _ in false })
        let second = try #require(HostPorts(file, of: name) { first.allocated.contains($0) })
        #expect(first != second)
        #expect(HostPorts(file, of: name, current: second.ports) { _ in false } == second)
    }

    @Test func aServiceNeedsNoHostPortOfItsOwn() throws {
        let (source, service) = try install(Self.web)
        #expect(
            service.name == "web" && service.containerAddress == "10.24.16.9"
                && service.containerPort == 80)
        #expect(
            HostPorts.range.contains(service.port)
                && source.contains("PublishPort=\(service.port):80\n"))
        #expect(source.contains("Network=net:ip=10.24.16.9,mac=02:4d:0a:18:10:09\n"))
        #expect(try install(Self.web, isOnNetwork: false).service.port == 80)
    }

    @Test(arguments: [
        ("[X-Martlet]\nPublic=80", 80),
        ("[Container]\nPublishPort=81:80\n[X-Martlet]\nPublic=81", 81),
        ("[Container]\nNetwork=back.network", 80),
    ])
    func aHostPortThatIsAskedForIsPublishedOnce(more: String, port: Int) throws {
        let (source, service) = try install(Self.web + more)
        #expect(service.port == port && source.ranges(of: "PublishPort=").count == 1)
    }

    @Test func aContainerWithoutAPortHasAnAddressAndPublishesNothing() throws {
        let (source, service) = try install("[Container]\nImage=db\n[X-Service]\nPort=none")
        #expect(service.port == 0 && service.containerAddress == "10.24.16.9")
        #expect(!source.contains("PublishPort="))
    }

    @Test func twoNamesForOnePortPublishItOnce() throws {
        let text = Self.web + "[X-Service b]\nName=www\nPort=80"
        #expect(try install(text, isOnNetwork: false).source.ranges(of: "PublishPort=").count == 1)
    }

    @Test func aUnitThatRunsPodmanItselfCanTakeAnAddress() throws {
        let text =
            "[Service]\nExecStart=podman run --network=${MARTLET_NETWORK} -p ${MARTLET_PORT}:80 web\n[X-Service]\nPort=auto"
        let service = try install(text).service
        #expect(service.containerAddress == "10.24.16.9" && service.containerPort == 80)
    }

    @Test func twoNamespacesCannotHaveOneRoute() throws {
        let claims = try ["a:db", "a:replica", "db"].map {
            PortClaims("[X-Service]\nMeta.Route=127.1.0.2:80", of: try UnitName($0))
        }
        #expect(PortClaims.sharedRoute(of: [claims[1]], with: [claims[0]]) == nil)
        #expect(
            PortClaims.sharedRoute(of: [claims[2]], with: [claims[0]])?.contains(
                "belongs to 'a:db.service'") == true)
    }
}
