import Compose
import Testing
import UnitFiles

@Suite struct LimitTests {
    private func list(_ count: Int, _ item: (Int) -> String) -> String {
        (0..<count).map(item).joined(separator: ", ")
    }

    private func convert(_ key: String, _ count: Int) throws -> Converted {
        let items = list(count) {
            key == "ports" ? "'\(1_000 + $0)'" : key == "volumes" ? "'n\($0):/n\($0)'" : "n\($0)"
        }
        let value = ["secrets": "{external: true}", "configs": "{content: a}"][key] ?? "{}"
        return try Converted(
            web: "\(key): [\(items)]",
            key == "ports" ? "" : "\(key): {\(list(count) { "n\($0): \(value)" })}")
    }

    @Test(arguments: [("secrets", 64), ("configs", 64), ("volumes", 256), ("ports", 256)])
    func aListHasOneLimitAndItsErrorNamesTheKey(key: String, limit: Int) throws {
        let unit = try convert(key, limit).unit()
        if key == "volumes" { #expect(UnitSpec(unit.text, of: unit.name).volumes.count == limit) }
        for count in [limit + 1, 1_000] {
            #expect(
                refusal { try convert(key, count) }.contains(
                    "'\(key)' has more than \(limit) entries"))
        }
    }

    @Test func secretVariablesDoNotCountAsASecret() throws {
        let unit = try convert("secrets", 64).unit()
        let text = unit.text + "[X-Martlet]\nSecret=web.env.1:\(SecretVariable.credential)\n"
        var faults: [UnitFault] = []
        #expect(UnitSpec(UnitFile(text), of: unit.name, &faults).secretMounts.count == 65)
        #expect(faults.isEmpty)
    }

    @Test func aProjectHasALimitedNumberOfSecrets() {
        let services = list(33) { service in
            "s\(service): {image: a, secrets: [\(list(64) { "n\(service * 64 + $0)" })]}"
        }
        let secrets = list(33 * 64) { "n\($0): {external: true}" }
        let message = refusal { try Converted("services: {\(services)}\nsecrets: {\(secrets)}") }
        #expect(message.contains("more than 2048 different 'secrets'"))
    }
}
