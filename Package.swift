// swift-tools-version: 6.2
import Glibc
import PackageDescription

/// What every room is compiled with.
let settings: [SwiftSetting] = [
    .enableUpcomingFeature("InternalImportsByDefault"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .enableUpcomingFeature("ExistentialAny"),
    .enableExperimentalFeature("Lifetimes"),
    .strictMemorySafety(),
    .treatAllWarnings(as: .error),
    .unsafeFlags(["-enforce-exclusivity=unchecked"], .when(configuration: .release)),
]

/// Rooms that tests go through millions of times are optimised in debug builds, too; what they
/// assert is kept.
let busy = ["Units", "Wire", "MVCC", "Journal", "Disk", "Placement", "ClusterSimulation"]
let quick: [SwiftSetting] = [
    .unsafeFlags(["-O", "-assert-config", "Debug"], .when(configuration: .debug))
]

/// Tests may be frank about pointers.
let testSettings: [SwiftSetting] = [
    .enableUpcomingFeature("MemberImportVisibility"),
    .enableUpcomingFeature("ExistentialAny"),
    .enableExperimentalFeature("Lifetimes"),
    .treatAllWarnings(as: .error),
]

/// Debian 12 has the HTTP parser as sources only, which CHTTP builds.
let parser: [LinkerSetting] =
    access("/usr/share/llhttp/llhttp.c", R_OK) == 0 ? [] : [.linkedLibrary("llhttp")]

func room(_ name: String, _ imports: [Target.Dependency] = []) -> Target {
    .target(
        name: name, dependencies: imports,
        swiftSettings: settings + (busy.contains(name) ? quick : []))
}

func program(_ name: String, _ imports: [Target.Dependency]) -> Target {
    .executableTarget(name: name, dependencies: imports, swiftSettings: settings)
}

func tests(_ name: String, _ imports: [Target.Dependency], resources: [String] = []) -> Target {
    .testTarget(
        name: name, dependencies: imports, exclude: resources, swiftSettings: testSettings)
}

let package = Package(
    name: "martlet",
    dependencies: [
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2")
    ],
    targets: [
        // Floor 0: C behind one door each.
        .systemLibrary(name: "CUV", pkgConfig: "libuv", providers: [.apt(["libuv1-dev"])]),
        .systemLibrary(name: "CLMDB", pkgConfig: "lmdb", providers: [.apt(["liblmdb-dev"])]),
        .systemLibrary(name: "CTLS", pkgConfig: "openssl", providers: [.apt(["libssl-dev"])]),
        .systemLibrary(
            name: "CSystemd", pkgConfig: "libsystemd", providers: [.apt(["libsystemd-dev"])]),
        .target(name: "CHTTP", linkerSettings: parser),
        .target(name: "CCurl"),
        .target(name: "CChecksum"),
        .target(name: "CLinux"),
        .target(name: "CNFT"),
        .target(name: "CProtobuf", linkerSettings: [.linkedLibrary("protobuf-c")]),
        .target(name: "CDNS", linkerSettings: [.linkedLibrary("resolv")]),
        .target(name: "CYAML", linkerSettings: [.linkedLibrary("yaml")]),
        // Floor 1: words.
        room("Units", ["CChecksum"]),
        room("Wire", ["CProtobuf", "Units"]),
        room("DNS", ["CDNS", "Units"]),
        room("Roff", ["Units"]),
        room("YAML", ["CYAML"]),
        // Floor 2: cores.
        room("Raft", ["Units"]),
        room("MVCC", ["Units"]),
        room("Journal", ["Units"]),
        room("Archive", ["Units"]),
        room("Catalog", ["Wire", "Units"]),
        room("KeysAPI", ["Wire", "Units"]),
        room("GatewayAPI", ["Wire", "Units"]),
        room("Names", ["Catalog", "DNS", "Wire", "Units"]),
        room("Offers", ["UnitFiles", "Wire", "Units"]),
        room("Balance", ["Wire", "Units"]),
        room("Templates", ["Catalog", "Wire", "Units"]),
        room("UnitFiles", ["Units"]),
        room("Placement", ["UnitFiles", "Units"]),
        room("Records", ["Placement", "Fleet", "UnitFiles", "Wire", "Units"]),
        room("Tickets", ["UnitFiles", "Wire", "Units"]),
        room("Fleet", ["UnitFiles", "Wire", "Units"]),
        room("Kubernetes", ["YAML", "UnitFiles", "Units"]),
        // Floor 3: the node.
        room("Store", ["Raft", "MVCC", "Journal", "Archive", "Wire", "Units"]),
        // Floor 4: IO.
        room("EventLoop", ["CUV", "Units"]),
        room("HTTP", ["CHTTP", "EventLoop", "Units"]),
        room("Fetch", ["CCurl", "EventLoop", "Units"]),
        room("Probes", ["Offers", "Fetch", "EventLoop", "Units"]),
        room("SystemdBus", ["CSystemd", "EventLoop"]),
        room("Relay", ["CLinux", "CNFT", "EventLoop", "Units"]),
        room("TLS", ["CTLS", "Units"]),
        room("RPC", ["EventLoop", "TLS", "Wire", "Units"]),
        room("Client", ["RPC", "EventLoop", "TLS", "Wire", "Units"]),
        room("Daemon", ["CLinux", "EventLoop", "TLS", "Units"]),
        room(
            "TemplateFiles",
            ["Templates", "Catalog", "Client", "Daemon", "EventLoop", "Wire", "Units"]),
        room("Passwords", ["CTLS", "Units"]),
        room("Disk", ["Journal", "MVCC", "Archive", "Passwords", "CLMDB", "CLinux", "Units"]),
        room("Salvage", ["Archive", "Journal", "MVCC", "Raft", "Store", "Disk", "Units"]),
        // Floor 5: programs.
        room(
            "Command",
            [
                "Client", "EventLoop", "TLS", "Wire", "Units",
                "Archive", "Disk", "Salvage", "DNS", "Catalog", "Offers",
                "Balance", "Templates", "TemplateFiles", "UnitFiles", "Tickets", "Roff", "Fleet",
                "Daemon", "Records", "Placement", "Kubernetes",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ]),
        program("martlet", ["Command"]),
        program(
            "martlet-store",
            [
                "Store", "Raft", "MVCC", "Journal", "Disk", "RPC", "EventLoop", "Daemon", "TLS",
                "Passwords", "Wire", "Roff",
                "Units", .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ]),
        program(
            "martlet-discovery",
            [
                "Names", "DNS",
                "Offers", "SystemdBus", "Probes",
                "KeysAPI", "GatewayAPI",
                "Catalog", "HTTP", "Client", "EventLoop", "Daemon", "Wire", "Units",
                "Balance", "Relay", "TemplateFiles", "Roff",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ]),
        program(
            "martlet-scheduler",
            [
                "Records", "Placement", "UnitFiles", "Tickets", "Offers", "Probes", "SystemdBus",
                "CLinux", "RPC",
                "TLS", "Client", "Fleet", "HTTP",
                "EventLoop", "Daemon", "Wire", "Roff", "Units",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ]),
        // Floor 6: proof.
        program(
            "martlet-load",
            [
                "RPC", "EventLoop", "TLS", "Wire", "Units", "CLinux",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ]),
        room("Simulation", ["Store", "Raft", "MVCC", "Journal", "Wire", "Units"]),
        room(
            "ClusterSimulation",
            ["Simulation", "Placement", "Records", "UnitFiles", "Wire", "Units"]),
        program(
            "martlet-simulate",
            [
                "Simulation", "ClusterSimulation", "Store", "Units",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ]
        ),
        // Tests.
        tests("UnitsTests", ["Units"]),
        tests("WireTests", ["Wire", "CProtobuf", "Units"]),
        tests("RaftTests", ["Raft", "Units"], resources: ["Transcripts"]),
        tests("MVCCTests", ["MVCC", "Units"]),
        tests("JournalTests", ["Journal", "Units"]),
        tests("ArchiveTests", ["Archive", "Units"]),
        tests("PasswordsTests", ["Passwords", "Units"]),
        tests("DiskTests", ["Disk", "Journal", "MVCC", "Units"]),
        tests(
            "SalvageTests",
            [
                "Salvage", "Archive", "Disk", "Store", "Raft", "MVCC", "Journal", "Wire", "Units",
            ]),
        tests("EventLoopTests", ["EventLoop", "Units"]),
        tests("HTTPTests", ["HTTP", "EventLoop", "Units"]),
        tests("KeysAPITests", ["KeysAPI", "Wire", "Units"]),
        tests("GatewayAPITests", ["GatewayAPI", "Wire", "Units"]),
        tests("CatalogTests", ["Catalog", "Wire", "Units"]),
        tests("DNSTests", ["DNS", "Units"]),
        tests("NamesTests", ["Names", "Catalog", "DNS", "Wire", "Units"]),
        tests("OffersTests", ["Offers", "Wire", "Units"]),
        tests("FetchTests", ["Fetch", "HTTP", "EventLoop", "Units"]),
        tests("BalanceTests", ["Balance", "Wire", "Units"]),
        tests("RelayTests", ["Relay", "EventLoop", "Units"]),
        tests("TemplatesTests", ["Templates", "Catalog", "Wire", "Units"]),
        tests("UnitFilesTests", ["UnitFiles", "Units"]),
        tests("PlacementTests", ["Placement", "UnitFiles", "Units"]),
        tests("RecordsTests", ["Records", "Placement", "UnitFiles", "Wire", "Units"]),
        tests("TicketsTests", ["Tickets", "UnitFiles", "Wire", "Units"]),
        tests("FleetTests", ["Fleet", "UnitFiles", "Wire", "Units"]),
        tests("YAMLTests", ["YAML"]),
        tests(
            "KubernetesTests", ["Kubernetes", "YAML", "UnitFiles", "Units"], resources: ["Corpus"]),
        tests("TLSTests", ["TLS", "Units"]),
        tests("RPCTests", ["RPC", "EventLoop", "TLS", "Wire", "Units"]),
        tests("ClientTests", ["Client", "RPC", "EventLoop", "Wire", "Units"]),
        tests(
            "CommandTests",
            [
                "Command", "Client", "Fleet", "RPC", "EventLoop", "TLS", "Wire", "Units", "Roff",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ],
            resources: ["Golden"]),
        tests("DaemonTests", ["Daemon", "EventLoop", "Units"]),
        tests("StoreTests", ["Store", "Raft", "MVCC", "Journal", "Wire", "Units"]),
        tests(
            "SimulationTests", ["Simulation", "Store", "Raft", "MVCC", "Journal", "Wire", "Units"],
            resources: ["Mutants"]),
        tests("ClusterSimulationTests", ["ClusterSimulation"]),
        tests("HouseTests", []),
    ],
    swiftLanguageModes: [.v6]
)
