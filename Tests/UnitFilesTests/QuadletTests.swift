import Testing
import UnitFiles

@Suite struct QuadletTests {
    private func source(_ lines: String) throws -> [Substring] {
        let file = UnitFile("[Container]\nImage=redis\n\(lines)\n")
        let quadlet = try #require(Quadlet(file, of: try UnitName("db")))
        return quadlet.source(hostPorts: ["X-Service": 20_001]).split(separator: "\n")
    }

    @Test func anAllocatedPortIsPublishedOnce() throws {
        let lines = try source("PublishPort=6379\nPublishPort=81\n[X-Service]\nPort=6379")
        #expect(
            lines.filter { $0.hasPrefix("PublishPort=") } == [
                "PublishPort=81", "PublishPort=20001:6379",
            ])
    }

    @Test func anUnhealthyContainerIsKilledByDefault() throws {
        #expect(try source("HealthCmd=true").contains("HealthOnFailure=kill"))
        #expect(
            try !source("HealthCmd=true\nHealthOnFailure=none").contains("HealthOnFailure=kill"))
        #expect(try !source("").contains("HealthOnFailure=kill"))
    }

    @Test func aRouteConflictsWithAHostPortOfTheSameNumber() throws {
        func claims(_ name: String, _ text: String) throws -> PortClaims {
            PortClaims(text, of: try UnitName(name))
        }
        let web = try claims("web", "[Container]\nImage=nginx\n[X-Service]\nPort=80")
        let front = try claims("front", "[X-Service]\nPort=auto\nMeta.Route=127.1.0.1:80")
        let udp = try claims("udp", "[X-Service]\nMeta.Route=127.1.0.1:80,transport=udp")
        let other = try claims("other", "[X-Martlet]\nPorts=81")
        let found = PortClaims.conflicts(of: [front], with: [web, other])
        #expect(found.count == 1)
        #expect(found.allSatisfy { $0.contains("'front.service'") && $0.contains("'web.service'") })
        #expect(PortClaims.conflicts(of: [web], with: [front]) == found)
        #expect(PortClaims.conflicts(of: [udp], with: [web]) == [])
        #expect(PortClaims.conflicts(of: [other], with: [web, front]) == [])
    }
}
