import Testing
import UnitFiles

@testable import Kubernetes

@Suite struct ImportTests {
    private func imported(_ bytes: [UInt8]) -> (text: String, result: Manifests.Imported) {
        let result = Manifests.units(from: bytes)
        #expect(
            result.faults == [] && manifestComplaint(bytes) == nil,
            "\(manifestComplaint(bytes) ?? "")")
        return (result.units.map(\.text).joined(), result)
    }

    private func pod(_ container: String) -> [UInt8] {
        Array(
            "{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: a, image: b, \(container)}]}}"
                .utf8)
    }

    @Test(arguments: [
        (
            "Cases/with-service.yaml",
            ["[X-Service till-80]\nName=till\nPort=auto", "${MARTLET_PORT_TILL_80}:8080"], 2
        ),
        ("Cases/generated.yaml", ["Image=registry.example.com/ledger:1"], 0),
        ("Cases/with-configmap.yaml", ["--env=OPENS=08:00"], 0),
        ("Cases/variable.yaml", ["--town=Exampleton \"--as-typed=$$(TOWN)\""], 0),
        (
            "../Cases/shop/shop.yaml",
            ["--env=DB=orders:5433", "Secret=configmap-shop", "\"${ROOT}\""], 0
        ),
    ])
    func filesAsPeopleKeepThem(path: String, expected: [String], warnings: Int) throws {
        let (text, result) = imported(try #require(Corpus.read(path)))
        #expect(expected.filter { !text.contains($0) } == [], "\(text)")
        #expect(result.remarks.count == warnings && !text.contains("opensesame"))
    }

    @Test(arguments: [
        ("resources: {limits: {memory: 1.5Gi}}", "MemoryMax=1536M"),
        ("resources: {limits: {memory: 129e6}}", "MemoryMax=129000000"),
        ("resources: {limits: {cpu: .5}}", "CPUQuota=50%"),
        ("resources: {limits: {cpu: 0.1}}", "CPUQuota=10%"),
        (
            "env: [{name: IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}]",
            "IP=${MARTLET_CONTAINER_ADDRESS}"
        ),
        ("args: [a$$b]", " a$$b\n"), ("args: [$(UNKNOWN)]", "\"$$(UNKNOWN)\""),
        ("ports: [{containerPort: 80, hostPort: 80, hostIP: '::1'}]", "--publish=[::1]:80:80"),
        (
            "env: [{name: A, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}, {name: B, value: $(A)}]",
            "--env=B=%H"
        ),
    ])
    func valuesMeanWhatTheyDoInKubernetes(container: String, expected: String) {
        #expect(imported(pod(container)).text.contains(expected))
    }

    @Test func manyVariablesAreImportedAndDoublingOnesAreRefused() {
        let plain = (1...2_000).map { "{name: V\($0), value: x}" }.joined(separator: ",")
        #expect(imported(pod("env: [\(plain)]")).text.contains("V2000=x"))
        let doubling = (1...60).map { "{name: V\($0), value: x$(V\($0 - 1))$(V\($0 - 1))}" }.joined(
            separator: ",")
        #expect(
            Manifests.units(from: pod("env: [\(doubling)]")).faults.first?.message.contains(
                "larger than") == true)
    }

    @Test func aServiceAppliesToTheWorkloadOfAnotherFile() throws {
        let text = String(
            decoding: try #require(Corpus.read("Cases/with-service.yaml")), as: UTF8.self)
        let files = text.split(separator: "---\n").map { Array($0.utf8) }
        #expect(Manifests.units(fromFiles: files)[0].units[0].text.contains("Name=till"))
        #expect(Manifests.units(from: files[1]).remarks[0].message.contains("selects no workload"))
    }

    @Test func unitsOfTheReleasedFormatAreStillExported() throws {
        let text = String(decoding: try #require(Corpus.read("Cases/c6cba22.units")), as: UTF8.self)
        let units = try text.split(separator: "### ").map { part in
            let name = part.prefix { $0 != "\n" }
            return Manifests.Unit(try UnitName(String(name)), String(part.dropFirst(name.count)))
        }
        let exported = Manifests.manifests(of: units)
        #expect(exported.refused == [] && !exported.manifests.isEmpty)
    }
}
