import HostNetwork
import Testing

@Suite struct PodmanNetworksTests {
    private let cluster = NetworkCluster(machines: 2)
    private var files: [String: String] = [:]

    private static let (first, second) = ("martlet-10.24.16.0.json", "martlet-10.24.17.0.json")
    /// Lines of /proc/net/route.
    private static let firstBridge = "podman-a1810\t0010180A\t0\t1\t0\t0\t0\t00FFFFFF"
    private static let builtInBridge = "podman0\t0000580A\t0\t1\t0\t0\t0\t0000FFFF"

    /// The machine's subnet is that of `machine`. Returns the files whose ID begins with "podman".
    private mutating func apply(_ machine: String, bridge: String = "") throws -> [String] {
        var facts = HostFacts()
        facts.read(routes: bridge)
        let tunnel = try #require(cluster.host(machine).tunnel)
        for change in PodmanNetworks(files: files, facts).changes(for: tunnel) {
            files[change.file] = change.text
        }
        return files.filter { $0.value.contains(#""id": "podman"#) }.keys.sorted()
    }

    @Test mutating func theNameFollowsTheSubnetOnceItsContainersAreGone() throws {
        #expect(try apply("m1") == [Self.first])
        #expect(try apply("m2", bridge: Self.firstBridge) == [Self.first])
        #expect(try apply("m2") == [Self.second])
        #expect(files.keys.sorted() == [Self.first, Self.second])
    }

    @Test mutating func aNetworkWithContainersKeepsItsID() throws {
        files[Self.first] = #"{"id": "a181000a181000"}"#
        #expect(try apply("m1", bridge: Self.firstBridge) == [])
        #expect(try apply("m1") == [Self.first])
        #expect(try apply("m1", bridge: Self.firstBridge) == [Self.first])
    }

    @Test mutating func theBuiltInNetworkStaysWhileItHasContainers() throws {
        _ = try apply("m1", bridge: Self.builtInBridge)
        #expect(files["podman.json"]?.contains("10.88.0.0/16") == true)
        _ = try apply("m1")
        #expect(files["podman.json"] == nil)
        files["podman.json"] = "the operator's"
        _ = try apply("m1")
        #expect(files["podman.json"] == "the operator's")
    }
}
