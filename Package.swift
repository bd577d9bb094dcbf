// swift-tools-version: 6.2
import Glibc
import PackageDescription

/// Compiler settings of every target.
let settings: [SwiftSetting] = [
    .enableUpcomingFeature("InternalImportsByDefault"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .enableUpcomingFeature("ExistentialAny"),
    .enableExperimentalFeature("Lifetimes"),
    .strictMemorySafety(),
    .treatAllWarnings(as: .error),
    .unsafeFlags(["-enforce-exclusivity=unchecked"], .when(configuration: .release)),
]

/// Targets that tests go through millions of times are optimised in debug builds, too; what they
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

/// The name of the target at `path`, which is `GROUP/NAME` below Sources.
func name(at path: String) -> String { String(path.split(separator: "/")[1]) }

func library(_ path: String, _ imports: [Target.Dependency] = []) -> Target {
    .target(
        name: name(at: path), dependencies: imports, path: "Sources/" + path,
        swiftSettings: settings + (busy.contains(name(at: path)) ? quick : []))
}

func program(_ path: String, _ imports: [Target.Dependency]) -> Target {
    .executableTarget(
        name: name(at: path), dependencies: imports, path: "Sources/" + path,
        swiftSettings: settings)
}

let argumentParser = Target.Dependency.product(
    name: "ArgumentParser", package: "swift-argument-parser")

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
        // c
        .systemLibrary(
            name: "CUV", path: "Sources/c/CUV", pkgConfig: "libuv",
            providers: [.apt(["libuv1-dev"])]),
        .systemLibrary(
            name: "CLMDB", path: "Sources/c/CLMDB", pkgConfig: "lmdb",
            providers: [.apt(["liblmdb-dev"])]),
        .systemLibrary(
            name: "CTLS", path: "Sources/c/CTLS", pkgConfig: "openssl",
            providers: [.apt(["libssl-dev"])]),
        .systemLibrary(
            name: "CSystemd", path: "Sources/c/CSystemd", pkgConfig: "libsystemd",
            providers: [.apt(["libsystemd-dev"])]),
        .systemLibrary(
            name: "CZstd", path: "Sources/c/CZstd", pkgConfig: "libzstd",
            providers: [.apt(["libzstd-dev"])]),
        .target(name: "CHTTP", path: "Sources/c/CHTTP", linkerSettings: parser),
        .target(name: "CCurl", path: "Sources/c/CCurl"),
        .target(name: "CChecksum", path: "Sources/c/CChecksum"),
        .target(name: "CLinux", path: "Sources/c/CLinux"),
        .target(name: "CNFT", path: "Sources/c/CNFT"),
        .target(
            name: "CProtobuf", path: "Sources/c/CProtobuf",
            linkerSettings: [.linkedLibrary("protobuf-c")]),
        .target(name: "CDNS", path: "Sources/c/CDNS", linkerSettings: [.linkedLibrary("resolv")]),
        .target(name: "CYAML", path: "Sources/c/CYAML", linkerSettings: [.linkedLibrary("yaml")]),
        .target(name: "CZlib", path: "Sources/c/CZlib", linkerSettings: [.linkedLibrary("z")]),
        // base
        library("base/Units", ["CChecksum"]),
        library("base/YAML", ["CYAML"]),
        library("base/EventLoop", ["CUV", "Units"]),
        library("base/HTTP", ["CHTTP", "EventLoop", "Units"]),
        library("base/Fetch", ["CCurl", "EventLoop", "Units"]),
        library("base/TLS", ["CTLS", "Units"]),
        library("base/Prometheus", ["Units"]),
        // protocol
        library("protocol/Wire", ["CProtobuf", "Units"]),
        library("protocol/RPC", ["EventLoop", "TLS", "Wire", "Units"]),
        library("protocol/Client", ["RPC", "EventLoop", "TLS", "Wire", "Units"]),
        // host
        library("host/Roff", ["Units"]),
        library("host/Offers", ["UnitFiles", "Wire", "Units"]),
        library("host/UnitFiles", ["Units"]),
        library("host/Probes", ["Offers", "Fetch", "EventLoop", "Units"]),
        library("host/SystemdBus", ["CSystemd", "EventLoop"]),
        library("host/Daemon", ["CLinux", "EventLoop", "TLS", "Units"]),
        library(
            "host/DaemonMain",
            [
                "Daemon", "Client", "Roff", "Prometheus", "EventLoop", "TLS", "Wire", "Units",
                argumentParser,
            ]),
        // store
        library("store/Raft", ["Units"]),
        library("store/MVCC", ["Units"]),
        library("store/Journal", ["Units"]),
        library("store/Archive", ["Units"]),
        library(
            "store/Store", ["Raft", "MVCC", "Journal", "Archive", "Prometheus", "Wire", "Units"]),
        library("store/Passwords", ["CTLS", "Units"]),
        library(
            "store/Disk", ["Journal", "MVCC", "Archive", "Passwords", "CLMDB", "CLinux", "Units"]),
        library("store/Salvage", ["Archive", "Journal", "MVCC", "Raft", "Store", "Disk", "Units"]),
        program(
            "store/martlet-store",
            [
                "Store", "Raft", "MVCC", "Journal", "Disk", "RPC", "EventLoop", "Daemon", "TLS",
                "DaemonMain", "Passwords", "Wire", "Roff", "Units", argumentParser,
            ]),
        // discovery
        library("discovery/DNS", ["CDNS", "Units"]),
        library("discovery/Catalog", ["Wire", "Units"]),
        library("discovery/KeysAPI", ["Wire", "Units"]),
        library("discovery/GatewayAPI", ["Wire", "Units"]),
        library("discovery/Names", ["Catalog", "DNS", "Wire", "Units"]),
        library("discovery/Balance", ["Wire", "Units"]),
        library("discovery/Templates", ["Catalog", "Wire", "Units"]),
        library("discovery/Relay", ["CLinux", "CNFT", "EventLoop", "Units"]),
        library(
            "discovery/TemplateFiles",
            ["Templates", "Catalog", "Client", "Daemon", "EventLoop", "Wire", "Units"]),
        program(
            "discovery/martlet-discovery",
            [
                "Names", "DNS", "Offers", "SystemdBus", "Probes", "KeysAPI", "GatewayAPI",
                "Catalog", "HTTP", "Client", "EventLoop", "Daemon", "Wire", "Units", "Balance",
                "Relay", "TemplateFiles", "Roff", "DaemonMain", "TLS", argumentParser,
            ]),
        // scheduler
        library("scheduler/Placement", ["UnitFiles", "Units"]),
        library("scheduler/Records", ["Placement", "Fleet", "UnitFiles", "Wire", "Units"]),
        library("scheduler/Tickets", ["UnitFiles", "Wire", "Units"]),
        library("scheduler/Fleet", ["UnitFiles", "Wire", "Units"]),
        library("scheduler/Kubernetes", ["YAML", "UnitFiles", "Units"]),
        program(
            "scheduler/martlet-scheduler",
            [
                "Records", "Placement", "UnitFiles", "Tickets", "Offers", "Probes", "SystemdBus",
                "CLinux", "RPC", "TLS", "Client", "Fleet", "HTTP", "EventLoop", "Daemon", "Wire",
                "Roff", "Units", "DaemonMain", argumentParser,
            ]),
        // update
        library("update/ReleaseBundle", ["CTLS", "CZstd", "Units"]),
        library("update/BootSlots", ["Units"]),
        program(
            "update/martlet-update",
            [
                "BootSlots", "ReleaseBundle", "DaemonMain", "Daemon", "Prometheus", "RPC", "TLS",
                "Fetch", "EventLoop", "CLinux", "Wire", "Roff", "Units", argumentParser,
            ]),
        // provision
        library("provision/CloudConfig", ["CZlib", "YAML", "Units"]),
        library(
            "provision/Provisioner",
            ["CloudConfig", "Daemon", "EventLoop", "Join", "TLS", "Units"]),
        library(
            "provision/Join",
            ["Client", "EventLoop", "Offers", "TLS", "UnitFiles", "Wire", "Units"]),
        program(
            "provision/martlet-provision",
            [
                "Join", "Client", "RPC", "TLS", "Wire", "Daemon", "DaemonMain", "EventLoop",
                "Prometheus", "Provisioner", "Roff", "Units", argumentParser,
            ]),
        // cli
        library(
            "cli/Command",
            [
                "Join",
                "Client", "EventLoop", "TLS", "Wire", "Units", "Archive", "Disk", "Salvage", "DNS",
                "Catalog", "Offers", "Balance", "Templates", "TemplateFiles", "UnitFiles",
                "Tickets", "Roff", "Fleet", "Daemon", "Records", "Placement", "Kubernetes",
                "ReleaseBundle",
                "CloudConfig", "Provisioner",
                argumentParser,
            ]),
        program("cli/martlet", ["Command"]),
        // testing
        program(
            "testing/martlet-load",
            ["RPC", "EventLoop", "TLS", "Wire", "Units", "CLinux", argumentParser]),
        library("testing/Simulation", ["Store", "Raft", "MVCC", "Journal", "Wire", "Units"]),
        library(
            "testing/ClusterSimulation",
            ["Simulation", "Placement", "Records", "UnitFiles", "Wire", "Units"]),
        program(
            "testing/martlet-simulate",
            ["Simulation", "ClusterSimulation", "Store", "Units", argumentParser]),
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
        tests("CloudConfigTests", ["CloudConfig", "Units"], resources: ["Cases", "Fixtures"]),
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
                "Join", argumentParser,
            ],
            resources: ["Golden"]),
        tests("DaemonTests", ["Daemon", "EventLoop", "Units"]),
        tests("DaemonMainTests", ["DaemonMain", "Daemon", "EventLoop", argumentParser]),
        tests("StoreTests", ["Store", "Prometheus", "Raft", "MVCC", "Journal", "Wire", "Units"]),
        tests(
            "SimulationTests", ["Simulation", "Store", "Raft", "MVCC", "Journal", "Wire", "Units"],
            resources: ["Mutants"]),
        tests("ClusterSimulationTests", ["ClusterSimulation"]),
        tests("JoinTests", ["Join", "Client", "Daemon", "TLS", "Wire", "Units"]),
        tests("UpdateTests", ["ReleaseBundle", "BootSlots", "Units"], resources: ["Fixtures"]),
        tests("HouseTests", []),
    ],
    swiftLanguageModes: [.v6]
)
