import Testing
import Wire

@testable import ServiceRegistration

@Suite struct ImportTests {
    private func key(_ path: String, _ value: String) -> TreeNode {
        TreeNode(key: Array(path.utf8), value: Array(value.utf8), hasValue: true)
    }

    private func summary(_ changes: [ImportedInstances.Change]) -> [String] {
        changes.map { "\($0.id) \($0.instance?.address ?? "gone")" }
    }

    @Test func keysBecomeInstancesUntilTheirDirectoryIsDeleted() {
        var imported = ImportedInstances(.registrator(prefix: "/s"))
        let keys = [key("/s/a/1", "10.0.0.1:80\n"), key("/s/a/2", "x"), key("/s/b/1", "[::1]:80")]
        #expect(summary(imported.replace(with: keys)) == ["/s/a/1 10.0.0.1", "/s/b/1 ::1"])
        let directory = TreeNode(key: Array("/s/a".utf8), directory: true)
        #expect(summary(imported.apply(TreeResponse(action: .update, node: directory))) == [])
        #expect(
            summary(imported.apply(TreeResponse(action: .delete, node: directory))) == [
                "/s/a/1 gone"
            ])
        #expect(summary(imported.replace(with: [])) == ["/s/b/1 gone"])
    }

    @Test func skyDNSFieldsMatchInAnyCase() {
        let value = Array(#"{"Host":"10.0.0.1","Port":80}"#.utf8)
        let instance = LegacyRecordFormat.skydns(domain: "d").instance(at: "/skydns/d/a/1", value)
        #expect(instance?.port == 80)
    }

    @Test func nodeRecordsNameTheImports() {
        let formats: [LegacyRecordFormat] = [.registrator(prefix: "/s"), .skydns(domain: "a.b")]
        let nodes = [formats.map(\.importName), ["registrator:/s", "new:x", "registrator:/../a"]]
        #expect(LegacyRecordFormat.imported(by: nodes.map { NodeRecord(imports: $0) }) == formats)
    }
}

@Suite struct ManualRegistrationTests {
    @Test(arguments: ["50%n", "100%%", "%", #"C:\"#, "a=b # c", "[X-Service]", "%\u{301}n"])
    func aValueIsKeptAsTyped(_ value: String) throws {
        let text = try ManualRegistration.section(["Meta.note=\(value)", "Port=80"])
        let service = try #require(ServiceSections([("", text)], unit: "till").services.first)
        #expect(service.labels.map(\.value) == [value] && service.port == 80)
    }

    @Test(arguments: ["Tags=a\nWeight=7", "Tags=a\r", "[Other]", "#Weight=7", "", "Tags"])
    func whatIsNotOneSettingIsRefused(_ setting: String) {
        #expect(throws: ManualRegistration.Fault.self) { try ManualRegistration.section([setting]) }
    }
}
