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

    private func quadlet(_ line: String) throws -> Quadlet {
        try #require(
            Quadlet(UnitFile("[Container]\nImage=redis\n\(line)\n"), of: try UnitName("db")))
    }

    @Test(arguments: [
        #"Exec=sh -c 'echo example\.org'"#, #"Exec=echo a\ b"#, #"Exec=echo \x00"#,
        #"Exec=echo \xff"#, #"Exec=echo \u12"#, #"Exec=echo \400"#, #"PodmanArgs=--label a=\d"#,
        #"GlobalArgs=\q"#, #"Environment=A=1 B=C:\data"#, #"Label="a=\$""#, "DropCapability='all",
    ])
    func aLineThatTheGeneratorWouldIgnoreIsRefused(line: String) throws {
        #expect(try quadlet(line).fault?.line == 3)
    }

    @Test(arguments: [
        #"Exec=a "" \; ';' \\. \x41\101\u00e9\U0001F600\s"#, "Exec=echo it's", "Exec=",
        #"HealthCmd=grep a\.b /x"#, #"Sysctl=a=\d"#,
    ])
    func otherLinesAreAccepted(line: String) throws {
        #expect(try quadlet(line).fault == nil)
    }

    @Test(arguments: [
        (#"Exec=echo a\.b \; \xc3\xa9 'c d'"#, [#"Exec=echo "a\\.b" ";" "é" 'c d'"#]),
        (#"Environment=A=1 "" B=2"#, ["Environment=A=1 B=2"]), (#"Environment="""#, []),
        ("Environment=", ["Environment="]), (#"Sysctl='' a=\d"#, [#"Sysctl=a=\d"#]),
        (#"HealthCmd="test -f /x""#, [#"HealthCmd="test -f /x""#]),
    ])
    func theGeneratorGetsOnlyWordsThatItCanRead(line: String, expected: [String]) throws {
        let key = line.prefix { $0 != "=" } + "="
        #expect(try source(line).filter { $0.hasPrefix(key) }.map(String.init) == expected)
    }

    @Test func aSemicolonEndsOnlyTheFilesOwnCommands() {
        let own = "[Service]\nExecStartPre=podman ps ; touch /run/x\n"
        let generated = "ExecStop=podman ; rm\nExecStart=podman run i sh -c \"a ; b\" ; c;\n"
        #expect(
            QuadletWords.restore(own + generated, generatedFrom: own) == QuadletWords.header + own
                + "ExecStop=podman \\; rm\nExecStart=podman run i sh -c \"a ; b\" \\; c;\n")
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
