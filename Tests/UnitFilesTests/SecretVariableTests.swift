import Testing
import UnitFiles

@Suite struct SecretVariableTests {
    private func quadlet(_ line: String, secrets: String = "env.1:martlet-environment") throws
        -> Quadlet
    {
        let file = UnitFile("[Container]\nImage=a\n\(line)\n[X-Martlet]\nSecret=\(secrets)\n")
        return try #require(Quadlet(file, of: try UnitName("shop:web.service")))
    }

    @Test(arguments: [
        "A=b", "A B", "A:x", "A:1:2", "$A", "%n", ".hex-3d", ".hex-41", ".a", "", ";",
    ])
    func onlyANameIsTaken(word: String) throws {
        let quadlet = try quadlet("SecretEnvironment=\(word)")
        #expect(quadlet.fault?.message.hasPrefix("invalid SecretEnvironment=") == true)
        #expect(!quadlet.source(hostPorts: [:]).contains("variables"))
    }

    @Test func theSecretIsOfTheUnitsNamespace() throws {
        for secrets in ["other", "blog:env.1:martlet-environment", "../a:martlet-environment"] {
            let fault = try quadlet("SecretEnvironment=A", secrets: secrets).fault
            #expect(fault?.message.contains("needs Secret=") == true)
        }
    }

    @Test func theContainerGetsNoFileOfIt() throws {
        let alone = try quadlet("SecretEnvironment=A:1").source(hostPorts: [:])
        #expect(!alone.contains("/run/secrets") && !alone.contains("SecretEnvironment"))
        let both = try quadlet("SecretEnvironment=A", secrets: "key env:martlet-environment")
        #expect(
            both.source(hostPorts: [:]).contains("/bin/rm %t/containers/shop_web/secrets/martlet-"))
    }

    @Test func noValueEndsItsString() throws {
        var values = SecretValues()
        let variable = SecretVariable("a\"]")
        values.set(variable, Array("\"]\n[engine]\\é".utf8))
        #expect(
            try SecretValues(parsing: values.bytes).module(for: [variable]) == #"""
                [containers]
                env = [
                "MARTLET_SECRET_VARIABLE_0=a\U00000022]=\U00000022]\U0000000a[engine]\U0000005c\U000000e9",
                {append = true}]

                """#)
        #expect(throws: UnitFault.self) { try values.module(for: [SecretVariable("B")]) }
        values.set(variable, [0xFF])
        #expect(throws: UnitFault.self) { try values.module(for: [variable]) }
    }
}
