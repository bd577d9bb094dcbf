// swift-tools-version: 6.3
import Glibc
import PackageDescription

/// `compose/test` asks for a build that compiles only the files that an edit affects, unoptimised.
let isIncremental = Context.environment["MARTLET_INCREMENTAL"] != nil

/// Compiles a target in one compiler process in debug builds, which takes a third less CPU time.
let wholeModuleFlags = [
    "-whole-module-optimization", "-no-emit-module-separately-wmo", "-disable-batch-mode",
    "-num-threads", "1", "-Xfrontend", "-disable-llvm-verify",
]
let wholeModule = SwiftSetting.unsafeFlags(
    isIncremental ? [] : wholeModuleFlags, .when(configuration: .debug))

/// Compiler settings of every target.
let settings: [SwiftSetting] = [
    wholeModule,
    .enableUpcomingFeature("InternalImportsByDefault"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .enableUpcomingFeature("ExistentialAny"),
    .enableExperimentalFeature("Lifetimes"),
    .strictMemorySafety(),
    .treatAllWarnings(as: .error),
    .unsafeFlags(["-enforce-exclusivity=unchecked"], .when(configuration: .release)),
    // These let the linker drop the functions that no program calls.
    .unsafeFlags(
        ["-Xfrontend", "-function-sections", "-Xfrontend", "-internalize-at-link"],
        .when(configuration: .release)),
]

/// The debug build serves `compose/up` and every test, so it optimises the targets that need speed:
/// the store with its IO, and the code that reads whole images and journals. They keep their assertions.
let optimised = [
    "Base", "StoreWire", "EventLoop", "RPC", "Raft", "MVCC", "WAL", "Archive", "Disk", "Store",
    "ReleaseBundle", "Logs", "SystemJournal", "AccessLog",
]

/// The simulators, which `compose/up` does not build. Swift optimises them but LLVM does not, which
/// takes 40% less time.
let simulated = ["Simulation", "ClusterSimulation", "UpdateSimulation"]

func optimisation(of name: String) -> [SwiftSetting] {
    guard !isIncremental, (optimised + simulated).contains(name) else { return [] }
    let backend = simulated.contains(name) ? ["-Xfrontend", "-disable-llvm-optzns"] : []
    return [
        .unsafeFlags(["-O", "-assert-config", "Debug"] + backend, .when(configuration: .debug))
    ]
}

/// A release optimises for size in the targets that mostly wait for other programs.
func size(at path: String) -> [SwiftSetting] {
    guard
        [
            "cli/", "provision/", "compat/", "cluster/Volume", "cluster/Backup",
            "scheduler/Compose",
            "scheduler/Kubernetes",
        ].contains(where: path.hasPrefix), path != "cli/martlet-load"
    else { return [] }
    return [.unsafeFlags(["-Osize"], .when(configuration: .release))]
}

#if arch(arm64)
    let triple = "aarch64-unknown-linux-gnu"
#else
    let triple = "x86_64-unknown-linux-gnu"
#endif

/// The scripts build with `--disable-index-store`, but SwiftPM cannot link tests without their index.
let testIndex = SwiftSetting.unsafeFlags(
    [
        "-index-ignore-system-modules", "-index-store-path",
        "\(Context.packageDirectory)/.build\(isIncremental ? "/test" : "")/\(triple)/debug/index/store",
    ], .when(configuration: .debug))

/// Tests use pointers without the `unsafe` keyword.
let testSettings: [SwiftSetting] = [
    wholeModule,
    testIndex,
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
        swiftSettings: settings + optimisation(of: name(at: path)) + size(at: path))
}

func program(_ path: String, _ imports: [Target.Dependency]) -> Target {
    .executableTarget(
        name: name(at: path), dependencies: imports, path: "Sources/" + path,
        swiftSettings: settings + size(at: path))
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
        .systemLibrary(
            name: "CExpat", path: "Sources/c/CExpat", pkgConfig: "expat",
            providers: [.apt(["libexpat1-dev"])]),
        .systemLibrary(
            name: "CJournal", path: "Sources/c/CJournal", pkgConfig: "libsystemd",
            providers: [.apt(["libsystemd-dev"])]),
        .systemLibrary(
            name: "CPCRE2", path: "Sources/c/CPCRE2", pkgConfig: "libpcre2-8",
            providers: [.apt(["libpcre2-dev"])]),
        .target(name: "CHTTP", path: "Sources/c/CHTTP", linkerSettings: parser),
        .target(name: "CCurl", path: "Sources/c/CCurl"),
        .target(name: "CChecksum", path: "Sources/c/CChecksum"),
        .target(name: "CLinux", path: "Sources/c/CLinux"),
        .target(name: "CProcess", path: "Sources/c/CProcess"),
        .target(name: "CNFT", path: "Sources/c/CNFT"),
        .target(
            name: "CProtobuf", path: "Sources/c/CProtobuf",
            linkerSettings: [.linkedLibrary("protobuf-c")]),
        .target(name: "CDNS", path: "Sources/c/CDNS", linkerSettings: [.linkedLibrary("resolv")]),
        .target(name: "CYAML", path: "Sources/c/CYAML", linkerSettings: [.linkedLibrary("yaml")]),
        .target(name: "CZlib", path: "Sources/c/CZlib", linkerSettings: [.linkedLibrary("z")]),
        // base
        library("base/Base", ["CChecksum"]),
        library("base/YAML", ["CYAML"]),
        library("base/XML", ["CExpat"]),
        library("base/EventLoop", ["CUV", "Base"]),
        library("base/HTTP", ["CHTTP", "EventLoop", "Base"]),
        library("base/Fetch", ["CCurl", "EventLoop", "Base"]),
        library("base/TLS", ["CTLS", "Base"]),
        library("base/TOML", ["Base"]),
        library("base/Prometheus", ["Base"]),
        // protocol
        library("protocol/StoreWire", ["CProtobuf", "Base"]),
        library("protocol/Wire", ["StoreWire", "CProtobuf", "Base"]),
        library("protocol/RPC", ["EventLoop", "TLS", "Wire", "Base"]),
        library("protocol/Client", ["RPC", "EventLoop", "TLS", "Wire", "Base"]),
        // host
        library("host/Containers", ["Base"]),
        library("host/Roff", ["Base"]),
        library("host/BootSlots", ["Base"]),
        library("host/ReleaseBundle", ["CTLS", "CZstd", "Base"]),
        library("host/ImageFormat", ["ReleaseBundle", "CZstd", "Wire", "Base"]),
        library("host/ServiceRegistration", ["UnitFiles", "Wire", "Base"]),
        library("host/UnitFiles", ["Containers", "Base"]),
        library("host/AttachedFiles", ["UnitFiles", "Daemon"]),
        library("host/Probes", ["ServiceRegistration", "Fetch", "EventLoop", "Base"]),
        library(
            "host/ObjectStorage", ["Fetch", "Daemon", "EventLoop", "TLS", "XML", "CTLS", "Base"]),
        library("host/SystemdBus", ["CSystemd", "EventLoop"]),
        library("host/SystemJournal", ["CJournal"]),
        library("host/Daemon", ["CLinux", "EventLoop", "TLS", "Base"]),
        library(
            "host/DaemonMain",
            [
                "Daemon", "Client", "Roff", "Prometheus", "HTTP", "EventLoop", "TLS", "Wire",
                "RPC", "Base", argumentParser,
            ]),
        // cluster
        library("cluster/NetworkModel", ["UnitFiles", "Wire", "Base"]),
        library(
            "cluster/NetworkAllocation",
            [
                "ClusterModel", "NetworkModel", "Projects", "ServiceRegistration", "UnitFiles",
                "Wire", "Base",
            ]),
        library("cluster/ClusterModel", ["NetworkModel", "Volumes", "UnitFiles", "Wire", "Base"]),
        library(
            "cluster/ClusterOperations",
            ["TLS", "ClusterModel", "Client", "EventLoop", "Wire", "Base"]),
        library(
            "cluster/ImageCatalog", ["ClusterModel", "Containers", "UnitFiles", "Wire", "Base"]),
        library(
            "cluster/IngressModel",
            ["ClusterModel", "NetworkModel", "ServiceRegistration", "UnitFiles", "Wire", "Base"]),
        library("cluster/IngressKeys", ["ServiceRegistration", "TLS", "CTLS", "Wire", "Base"]),
        library("cluster/Backups", ["Base"]),
        library(
            "cluster/Patches", ["ClusterModel", "ImageCatalog", "ReleaseBundle", "Wire", "Base"]),
        library("cluster/PatchKey", ["ReleaseBundle", "TLS", "Wire"]),
        library("cluster/Volumes", ["UnitFiles", "Wire", "Base"]),
        library("cluster/Timeline", ["ClusterModel", "Volumes", "UnitFiles", "Wire", "Base"]),
        library(
            "cluster/Diagnostics",
            [
                "ClusterModel", "Timeline", "UnitFiles", "Client", "Daemon", "EventLoop", "TLS",
                "ImageFormat", "YAML", "Wire", "Base",
            ]),
        library("cluster/Readiness", ["Base"]),
        library("cluster/Placement", ["Readiness", "UnitFiles", "Base"]),
        library(
            "cluster/Records",
            ["ClusterModel", "Placement", "UnitFiles", "Volumes", "Wire", "Base"]),
        library(
            "cluster/Problems",
            [
                "ImageCatalog", "Patches", "ReleaseBundle", "Placement", "Plans", "Records",
                "IngressModel",
                "NetworkModel", "ClusterModel", "Volumes", "ServiceRegistration", "UnitFiles",
                "Prometheus",
                "Wire", "Base",
            ]),
        library(
            "cluster/Plans",
            [
                "Readiness",
                "IngressModel", "NetworkModel", "ServiceRegistration", "ClusterModel", "Placement",
                "Records",
                "UnitFiles", "Volumes", "Wire", "Base",
            ]),
        library(
            "cluster/VolumeControl",
            [
                "Readiness",
                "Problems", "Records", "Placement", "ClusterModel", "Volumes", "Containers",
                "UnitFiles", "Wire", "Base",
            ]),
        library(
            "cluster/RolloutEngine",
            [
                "Readiness",
                "VolumeControl", "Volumes",
                "NetworkModel",
                "ClusterModel", "Problems", "Placement", "Records", "Plans", "ReleaseBundle",
                "UnitFiles", "Wire", "Base",
            ]),
        library(
            "cluster/Projects",
            [
                "Readiness", "ImageCatalog", "Containers", "IngressModel", "VolumeControl",
                "Problems", "Plans", "Placement", "Records", "ClusterModel", "Volumes", "UnitFiles",
                "NetworkModel", "ServiceRegistration", "Logs", "Wire", "Base",
            ]),
        library(
            "cluster/ProjectOperations",
            [
                "Projects", "Plans", "UserOperations", "ClusterOperations", "VolumeControl",
                "Volumes", "Tickets", "Records", "ClusterModel", "UnitFiles", "Client", "EventLoop",
                "Wire", "Base",
            ]),
        library(
            "cluster/ActiveRollouts",
            ["Projects", "Plans", "ClusterModel", "UnitFiles", "Wire", "Base"]),
        library(
            "cluster/Membership",
            [
                "ClusterModel", "VolumeControl", "Volumes", "ImageCatalog", "Placement", "Records",
                "Problems", "NetworkModel", "UnitFiles", "Wire", "Base",
            ]),
        library("cluster/Tunnels", ["Client", "RPC", "EventLoop", "TLS", "Wire", "Base"]),
        library("cluster/Tickets", ["UnitFiles", "Wire", "Base"]),
        library(
            "cluster/AccessLog",
            ["ClusterModel", "ServiceRegistration", "Prometheus", "Wire", "Base"]),
        library(
            "cluster/Logs",
            [
                "AccessLog", "ClusterModel", "ServiceRegistration", "CPCRE2", "UnitFiles", "Wire",
                "Base",
            ]),
        library(
            "cluster/Usage",
            ["AccessLog", "ClusterModel", "Volumes", "UnitFiles", "Prometheus", "Wire", "Base"]),
        library(
            "cluster/UserOperations",
            [
                "Client", "ClusterModel", "ClusterOperations", "EventLoop", "Records", "Tickets",
                "Timeline", "Logs", "Usage", "UnitFiles", "TLS", "Wire", "Base",
            ]),
        library(
            "cluster/UpdateOperations",
            [
                "Records", "RolloutEngine", "Client", "ClusterModel", "ClusterOperations", "Daemon",
                "EventLoop", "Plans", "ReleaseBundle", "UnitFiles", "UserOperations", "Wire",
                "Base",
            ]),
        library(
            "cluster/BackupOperations",
            [
                "Backups", "ObjectStorage", "VolumeControl", "Volumes", "ImageCatalog",
                "ImageFormat",
                "ClusterModel", "ReleaseBundle", "UnitFiles", "Client", "Daemon", "Fetch",
                "EventLoop",
                "TLS", "Wire", "Base",
            ]),
        // store
        library("store/Raft", ["Base"]),
        library("store/MVCC", ["Base"]),
        library("store/WAL", ["Base"]),
        library("store/Archive", ["Base"]),
        library(
            "store/Store", ["Raft", "MVCC", "WAL", "Archive", "Prometheus", "Wire", "Base"]),
        library("store/Passwords", ["CTLS", "Base"]),
        library(
            "store/Disk", ["WAL", "MVCC", "Archive", "Passwords", "CLMDB", "CLinux", "Base"]),
        library("store/Secrets", ["Passwords", "Disk", "Wire", "Base"]),
        library("store/Salvage", ["Archive", "WAL", "MVCC", "Raft", "Store", "Disk", "Base"]),
        library(
            "store/MemberConfig",
            [
                "Store", "Raft", "RPC", "DaemonMain", "Daemon", "EventLoop", "Wire", "Base",
                argumentParser,
            ]),
        program(
            "store/martlet-store",
            [
                "MemberConfig",
                "Store", "Raft", "MVCC", "WAL", "Disk", "RPC", "EventLoop", "Daemon", "TLS",
                "DaemonMain", "Passwords", "Secrets", "Wire", "Roff", "Base", argumentParser,
            ]),
        // discovery
        library("discovery/DNS", ["CDNS", "Base"]),
        library("discovery/Catalog", ["NetworkModel", "Wire", "Base"]),
        library("discovery/KeysAPI", ["Wire", "Base"]),
        library("discovery/GatewayAPI", ["KeysAPI", "Wire", "Base"]),
        library("discovery/Names", ["NetworkModel", "Catalog", "DNS", "Wire", "Base"]),
        library("discovery/Balance", ["Wire", "Base"]),
        library(
            "discovery/HostNetwork",
            ["Catalog", "Balance", "NetworkModel", "UnitFiles", "Wire", "Base"]),
        library(
            "discovery/Ingress",
            [
                "AccessLog", "HostNetwork", "IngressModel", "NetworkModel", "ServiceRegistration",
                "UnitFiles",
                "Wire", "Base",
            ]),
        library("discovery/Templates", ["Catalog", "Wire", "Base"]),
        library("discovery/Proxy", ["CLinux", "CNFT", "EventLoop", "Base"]),
        library(
            "discovery/TemplateFiles",
            [
                "Templates", "Catalog", "ServiceRegistration", "DNS", "CDNS", "TOML", "Client",
                "Daemon",
                "EventLoop", "Wire", "Base",
            ]),
        library(
            "discovery/DiscoveryConfig",
            [
                "HostNetwork", "NetworkModel", "UnitFiles",
                "Balance", "DNS", "ServiceRegistration", "DaemonMain", "Daemon", "EventLoop",
                "Base",
                argumentParser,
            ]),
        program(
            "discovery/martlet-discovery",
            [
                "Ingress", "IngressKeys", "IngressModel", "CLinux", "AccessLog",
                "HostNetwork", "NetworkModel", "UnitFiles",
                "DiscoveryConfig",
                "Names", "DNS", "ServiceRegistration", "SystemdBus", "Probes", "KeysAPI",
                "GatewayAPI",
                "Catalog", "HTTP", "Client", "EventLoop", "Daemon", "ClusterModel", "Wire", "Base",
                "Balance", "Fetch",
                "Proxy", "TemplateFiles", "Roff", "DaemonMain", "TLS", "Prometheus", argumentParser,
            ]),
        // scheduler
        library(
            "scheduler/Scheduling",
            [
                "ClusterModel", "Containers", "Placement", "Records", "UnitFiles", "Volumes",
                "Wire", "Base",
            ]),
        library(
            "scheduler/Leading",
            [
                "Scheduling", "Projects", "RolloutEngine", "VolumeControl", "NetworkAllocation",
                "IngressModel", "ImageCatalog", "Timeline", "Problems", "Placement", "Records",
                "NetworkModel",
                "ClusterModel", "Volumes", "Wire", "Base",
            ]),
        library(
            "scheduler/Fleet",
            [
                "Plans", "ClusterModel", "Prometheus", "ServiceRegistration", "UnitFiles", "Wire",
                "Base",
            ]),
        library(
            "scheduler/Compose",
            [
                "NetworkModel", "Containers", "Fleet", "YAML", "ServiceRegistration", "UnitFiles",
                "Wire", "Base",
            ]),
        library(
            "scheduler/VolumeFiles",
            [
                "Volumes", "ReleaseBundle", "Containers", "UnitFiles", "Daemon", "Client", "TLS",
                "Usage", "ImageFormat", "EventLoop", "CLinux", "Wire", "Base",
            ]),
        library("scheduler/Kubernetes", ["Containers", "YAML", "UnitFiles", "Base"]),
        library(
            "scheduler/SchedulerConfig",
            ["UnitFiles", "DaemonMain", "Daemon", "EventLoop", "Wire", argumentParser]),
        program(
            "scheduler/martlet-scheduler",
            [
                "VolumeControl", "VolumeFiles",
                "ImageCatalog", "ImageFormat",
                "Leading", "NetworkModel", "UserOperations", "Prometheus", "ClusterOperations",
                "Fetch",
                "Problems", "SchedulerConfig", "ClusterModel", "Scheduling", "Containers",
                "Volumes", "Records", "Placement", "UnitFiles", "Tickets", "ServiceRegistration",
                "Probes", "SystemdBus", "CLinux", "RPC", "TLS", "Client", "Fleet", "HTTP",
                "Diagnostics", "Tunnels", "Logs", "SystemJournal", "Usage", "AccessLog",
                "EventLoop", "Daemon", "Wire", "Roff", "Base", "DaemonMain", argumentParser,
            ]),
        // update
        library("update/Omaha", ["XML", "Base"]),
        library(
            "update/UpdateEngine",
            ["Patches", "ClusterModel", "BootSlots", "ReleaseBundle", "Omaha", "Wire", "Base"]),
        library("update/OmahaServer", ["ClusterModel", "Omaha", "ReleaseBundle", "Wire", "Base"]),
        library(
            "update/Dashboard",
            [
                "Problems", "ClusterModel", "Timeline", "OmahaServer", "Volumes", "UnitFiles",
                "Patches", "Projects", "IngressModel", "NetworkModel", "Wire", "Base",
            ]),
        library(
            "update/UpdateConfig",
            [
                "ClusterModel", "UpdateEngine", "Omaha", "DaemonMain", "Daemon", "EventLoop",
                "Base", argumentParser,
            ]),
        program(
            "update/martlet-update",
            [
                "Patches", "PatchKey",
                "ClusterOperations", "UpdateConfig", "ClusterModel", "UpdateEngine", "BootSlots",
                "ReleaseBundle", "Omaha", "DaemonMain", "Daemon", "Prometheus", "Client", "RPC",
                "TLS", "Fetch", "EventLoop", "CLinux", "Wire", "UnitFiles", "Roff", "Base",
                argumentParser,
            ]),
        program(
            "update/martlet-update-server",
            [
                "RolloutEngine", "Records", "UpdateOperations", "UserOperations", "ClusterModel",
                "ClusterOperations", "Dashboard", "Timeline", "ReleaseBundle", "TLS", "CTLS",
                "UnitFiles", "OmahaServer", "Omaha", "DaemonMain", "Daemon", "Prometheus", "Client",
                "ProjectOperations", "Projects", "Logs", "Usage", "Tickets",
                "Tunnels", "HTTP", "EventLoop", "Wire", "Roff", "Base", argumentParser,
            ]),
        // provision
        library(
            "provision/CloudConfig",
            ["NetworkModel", "UnitFiles", "BootSlots", "CZlib", "YAML", "Base"]),
        library("provision/PlatformData", ["CloudConfig", "YAML", "Base"]),
        library(
            "provision/DataSources",
            ["PlatformData", "CloudConfig", "Daemon", "Fetch", "EventLoop", "Base"]),
        library(
            "provision/Installer",
            [
                "CloudConfig", "DataSources", "BootSlots", "Patches", "Daemon", "EventLoop", "Wire",
                "Base",
            ]),
        library(
            "provision/Provisioner",
            [
                "PlatformData", "ClusterModel", "Volumes", "Wire",
                "NetworkModel", "CloudConfig", "DataSources", "Daemon", "EventLoop", "Join", "TLS",
                "Base",
            ]),
        library(
            "provision/Join",
            [
                "ClusterModel", "Client", "EventLoop", "ServiceRegistration", "TLS", "UnitFiles",
                "Wire", "Base",
            ]),
        library(
            "provision/Takeover",
            ["Join", "Installer", "ClusterModel", "NetworkModel", "EventLoop", "Base"]),
        program(
            "provision/martlet-provision",
            [
                "ClusterModel", "Join", "Client", "RPC", "TLS", "Wire", "Daemon", "DaemonMain",
                "EventLoop", "Prometheus", "Provisioner", "CloudConfig", "PlatformData", "Fetch",
                "NetworkModel", "Plans", "Roff", "SystemdBus", "Base", argumentParser,
            ]),
        // cli
        library("cli/KeyImport", ["Base"]),
        library(
            "cli/CommandBase",
            [
                "ClusterModel", "Tunnels", "RPC", "Daemon", "Client", "EventLoop", "TLS", "Wire",
                "Base",
                argumentParser,
            ]),
        library("cli/ImageBuilds", ["Daemon", "ReleaseBundle", "Base"]),
        library(
            "cli/ClusterQueries",
            [
                "VolumeControl", "VolumeFiles", "Volumes", "Membership", "Takeover", "Secrets",
                "Passwords",
                "ImageBuilds", "ImageCatalog", "ImageFormat", "ReleaseBundle", "Containers",
                "Daemon", "Tickets", "Logs", "Compose", "NetworkModel", "Projects",
                "RolloutEngine", "UpdateOperations", "Problems", "TLS", "UserOperations", "Plans",
                "ClusterModel", "ClusterOperations", "CommandBase", "Join", "Records", "UnitFiles",
                "Client", "RPC", "EventLoop", "Wire", "Base", argumentParser,
            ]),
        library(
            "cli/StoreCommands",
            [
                "Problems", "ClusterQueries", "ClusterOperations", "ClusterModel", "CommandBase",
                "Fetch", "KeyImport", "Client", "EventLoop", "Wire", "Base", argumentParser,
            ]),
        library(
            "cli/BackupCommands",
            [
                "BackupOperations", "VolumeControl", "Volumes",
                "Records", "UnitFiles",
                "Plans", "RPC", "Backups", "ObjectStorage", "Passwords", "Daemon", "TLS", "Join",
                "Tickets",
                "ClusterModel", "ClusterOperations", "ClusterQueries", "UserOperations",
                "CommandBase", "Archive", "Disk", "Salvage", "Secrets", "Client", "EventLoop",

                "Wire", "Base", argumentParser,
            ]),
        library(
            "cli/UnitCommands",
            [
                "VolumeControl",
                "AttachedFiles",
                "ImageCatalog", "Projects",
                "Problems", "UserOperations", "Plans", "ClusterOperations", "ClusterModel",
                "ClusterQueries", "CommandBase", "Daemon", "Fleet", "Join", "Kubernetes",
                "Placement", "Records", "Templates", "Tickets", "UnitFiles", "Volumes", "Client",
                "Logs",
                "EventLoop", "Wire", "Base", argumentParser,
            ]),
        library(
            "cli/ComposeCommands",
            [
                "Compose", "Projects", "ImageCatalog", "Records", "Problems", "Plans", "Tickets",
                "VolumeControl", "VolumeFiles", "Volumes", "ProjectOperations", "UserOperations",
                "Logs", "Usage",
                "ClusterModel", "ClusterOperations", "ClusterQueries", "CommandBase", "Daemon",
                "UnitFiles", "Client", "RPC", "TLS", "EventLoop", "Wire", "Base", argumentParser,
            ]),
        library(
            "cli/ServiceCommands",
            [
                "ClusterModel", "ClusterOperations", "HostNetwork", "Daemon", "UnitFiles",
                "ClusterQueries", "NetworkModel", "Records",
                "CommandBase", "Balance", "Catalog", "DNS", "ServiceRegistration", "TemplateFiles",
                "Templates",
                "Client", "EventLoop", "Wire", "Base", argumentParser,
            ]),
        library(
            "cli/IngressCommands",
            [
                "IngressModel", "IngressKeys", "ClusterModel", "ClusterOperations",
                "ClusterQueries", "CommandBase", "NetworkModel", "ServiceRegistration", "Records",
                "UnitFiles",
                "EventLoop", "TLS", "Wire", "Base", argumentParser,
            ]),
        library(
            "cli/UpdateCommands",
            [
                "Patches", "PatchKey", "BootSlots", "ImageCatalog", "Join", "TLS",
                "RolloutEngine", "UserOperations", "UpdateOperations", "ClusterOperations",
                "ClusterModel", "ClusterQueries", "CommandBase", "Daemon", "Omaha", "OmahaServer",
                "Records", "ReleaseBundle", "UnitFiles", "Client", "EventLoop", "Wire", "Base",
                argumentParser,
            ]),
        library(
            "cli/ClusterCommands",
            [
                "UpdateOperations", "RolloutEngine", "Problems", "Plans", "ClusterModel",
                "ClusterQueries", "CommandBase", "CloudConfig", "Daemon", "DataSources",
                "PlatformData", "Installer", "Join", "Provisioner", "Records", "ReleaseBundle",
                "Templates",
                "Diagnostics",
                "Timeline", "UnitFiles", "Client", "EventLoop", "RPC", "TLS", "Wire", "Base",
                argumentParser,
            ]),
        library(
            "cli/Command",
            [
                "Takeover", "Membership", "CloudConfig", "Provisioner", "Join", "IngressModel",
                "NetworkModel", "UserOperations", "Patches",
                "ActiveRollouts", "Plans", "Compose", "UnitFiles", "Volumes", "ComposeCommands",
                "IngressCommands", "Problems",
                "Daemon", "DiscoveryConfig", "MemberConfig", "SchedulerConfig", "UpdateConfig",
                "ClusterOperations", "ClusterModel", "BackupCommands", "ClusterCommands",
                "ClusterQueries", "CommandBase", "ServiceCommands", "StoreCommands", "UnitCommands",
                "UpdateCommands", "Roff", "Client", "EventLoop", "TLS", "Wire", "Base",
                argumentParser,
            ]),
        program("cli/martlet", ["Command", "CommandBase"]),
        program(
            "cli/martlet-load",
            [
                "CommandBase", "Client", "Daemon", "RPC", "Omaha", "ReleaseBundle", "Fetch",
                "EventLoop", "TLS", "Wire", "Base", "CLinux", argumentParser,
            ]),
        // compat
        library("compat/Compat", ["Containers", "Base"]),
        program(
            "compat/martlet-container",
            [
                "AttachedFiles", "UnitFiles", "Compat", "Containers", "CLinux", "CProcess",
                "Daemon",
                "Fetch", "EventLoop", "Base",
            ]),
        // testing
        library("testing/Simulation", ["Store", "Raft", "MVCC", "WAL", "Wire", "Base"]),
        library(
            "testing/ClusterSimulation",
            [
                "UpdateSimulation", "UpdateEngine", "Leading", "Compose", "Projects",
                "RolloutEngine", "Plans",
                "Membership", "VolumeControl", "Problems", "NetworkModel", "ServiceRegistration",
                "ClusterModel", "Simulation", "Scheduling", "Placement", "Records", "UnitFiles",
                "Volumes", "Wire", "Base",
            ]),
        library(
            "testing/UpdateSimulation",
            [
                "Records", "RolloutEngine", "UnitFiles", "ClusterModel", "UpdateEngine",
                "BootSlots", "Patches", "Placement", "Problems", "ReleaseBundle", "Wire", "Base",
            ]),
        program(
            "testing/martlet-simulate",
            [
                "Simulation", "ClusterSimulation", "UpdateSimulation", "Store", "Base",
                argumentParser,
            ]),
        // Tests.
        tests(
            "NetworkTests",
            [
                "HostNetwork", "NetworkAllocation", "NetworkModel", "ClusterModel", "Problems",
                "Balance",
                "Catalog", "Names", "DNS", "ServiceRegistration", "UnitFiles", "Wire", "Base",
            ]),
        tests(
            "IngressTests",
            [
                "Ingress", "IngressModel", "IngressKeys", "HostNetwork", "NetworkModel",
                "AccessLog",
                "ClusterModel", "Problems", "Plans", "ServiceRegistration", "UnitFiles", "TLS",
                "Wire", "Base",
            ]),
        tests(
            "AccessLogTests",
            ["AccessLog", "Logs", "Prometheus", "UnitFiles", "Wire", "Base"]),
        tests("BaseTests", ["Base"]),
        tests("WireTests", ["Wire", "StoreWire", "CProtobuf", "Base"]),
        tests("RaftTests", ["Raft", "Base"], resources: ["Transcripts"]),
        tests("MVCCTests", ["MVCC", "Base"]),
        tests("WALTests", ["WAL", "Base"]),
        tests("ArchiveTests", ["Archive", "Base"]),
        tests("BackupsTests", ["Backups"]),
        tests(
            "BackupOperationsTests",
            [
                "BackupOperations", "Backups", "ObjectStorage", "Daemon", "EventLoop", "Wire",
                "Base",
            ],
            resources: ["Fixtures"]),
        tests("ObjectStorageTests", ["ObjectStorage", "Backups", "Base"]),
        tests("PasswordsTests", ["Passwords", "Base"]),
        tests("SecretsTests", ["Secrets", "Passwords", "Wire", "Base"]),
        tests("DiskTests", ["Disk", "CLMDB", "WAL", "MVCC", "Base"]),
        tests(
            "SalvageTests",
            [
                "Salvage", "Archive", "Disk", "Store", "Raft", "MVCC", "WAL", "Wire", "Base",
            ]),
        tests("EventLoopTests", ["EventLoop", "Base"]),
        tests("SystemdBusTests", ["SystemdBus"]),
        tests("HTTPTests", ["HTTP", "EventLoop", "Base"]),
        tests("KeysAPITests", ["KeysAPI", "Wire", "Base"]),
        tests("GatewayAPITests", ["GatewayAPI", "Wire", "Base"]),
        tests("CatalogTests", ["Catalog", "Wire", "Base"]),
        tests("DNSTests", ["DNS", "Base"]),
        tests("NamesTests", ["Names", "Catalog", "DNS", "Wire", "Base"]),
        tests("ServiceRegistrationTests", ["ServiceRegistration", "Wire", "Base"]),
        tests("FetchTests", ["Fetch", "HTTP", "EventLoop", "Base"]),
        tests("BalanceTests", ["Balance", "Wire", "Base"]),
        tests("ProxyTests", ["Proxy", "EventLoop", "Base"]),
        tests("TemplatesTests", ["Templates", "Catalog", "Wire", "Base"]),
        tests("TOMLTests", ["TOML", "Base"]),
        tests("UnitFilesTests", ["UnitFiles", "Base"]),
        tests("AttachedFilesTests", ["AttachedFiles", "UnitFiles", "Daemon"]),
        tests("ImageBuildsTests", ["ImageBuilds"]),
        tests("ImageFormatTests", ["ImageFormat", "ReleaseBundle", "Wire", "Base"]),
        tests(
            "ImageCatalogTests",
            ["ImageCatalog", "Problems", "ClusterModel", "UnitFiles", "Wire", "Base"]),
        tests("VolumesTests", ["Volumes", "UnitFiles", "Wire", "Base"]),
        tests(
            "VolumeControlTests",
            [
                "VolumeControl", "Volumes", "Problems", "Placement", "Records", "ClusterModel",
                "Membership", "UnitFiles", "Wire", "Base",
            ]),
        tests(
            "VolumeFilesTests",
            ["VolumeFiles", "Volumes", "UnitFiles", "Daemon", "EventLoop", "Wire", "Base"]),
        tests("PlacementTests", ["Placement", "Readiness", "UnitFiles", "Base"]),
        tests(
            "RecordsTests",
            ["Records", "ClusterModel", "Placement", "UnitFiles", "Store", "MVCC", "Wire", "Base"]),
        tests(
            "SchedulingTests", ["Scheduling", "Placement", "Records", "UnitFiles", "Wire", "Base"]),
        tests(
            "PlansTests",
            ["Plans", "Records", "Volumes", "ClusterModel", "UnitFiles", "Wire", "Base"]),
        tests(
            "ProblemsTests", ["Problems", "Volumes", "ClusterModel", "Prometheus", "Wire", "Base"]),
        tests(
            "ProjectsTests",
            [
                "Projects", "Plans", "Records", "ClusterModel", "UnitFiles", "Volumes", "Wire",
                "Base", "ImageCatalog", "IngressModel", "NetworkModel", "ActiveRollouts",
                "Problems", "VolumeControl",
            ]),
        tests(
            "LeadingTests",
            [
                "Leading", "Scheduling", "Timeline", "Problems", "Records", "ClusterModel", "Wire",
                "Base",
            ]),
        tests("TunnelsTests", ["Tunnels", "Client", "EventLoop", "Wire", "Base"]),
        tests(
            "TicketsTests",
            ["Tickets", "Logs", "Usage", "Prometheus", "ClusterModel", "UnitFiles", "Wire", "Base"]),
        tests("FleetTests", ["Fleet", "ClusterModel", "UnitFiles", "Wire", "Base"]),
        tests("CloudConfigTests", ["CloudConfig", "Base"], resources: ["Cases", "Fixtures"]),
        tests("PlatformDataTests", ["PlatformData", "CloudConfig"], resources: ["Cases"]),
        tests("CompatTests", ["Compat", "Containers", "Base"]),
        tests(
            "TimelineTests",
            ["Timeline", "ClusterModel", "OmahaServer", "Dashboard", "Wire", "Base"]),
        tests("ComposeTests", ["Compose", "UnitFiles", "Base"]),
        tests("YAMLTests", ["YAML"]),
        tests(
            "KubernetesTests", ["Kubernetes", "YAML", "UnitFiles", "Base"],
            resources: ["Cases", "Corpus"]),
        tests("TLSTests", ["TLS", "Base"]),
        tests("RPCTests", ["RPC", "EventLoop", "TLS", "Wire", "Base"]),
        tests("ClientTests", ["Client", "RPC", "EventLoop", "Wire", "Base"]),
        tests(
            "CommandTests",
            [
                "Command", "Problems", "UpdateOperations", "ClusterOperations", "ClusterModel",
                "UnitFiles", "CommandBase", "StoreCommands", "BackupCommands", "UnitCommands",
                "ServiceCommands", "UpdateCommands", "Client", "RPC", "EventLoop", "TLS", "Wire",
                "Base", "Roff", "Join", "Archive", "Backups", "Disk", "Passwords", "Salvage",
                "Secrets", "BackupOperations", "ComposeCommands", "ClusterQueries", "MemberConfig",
                "Store", argumentParser,
            ],
            resources: ["Golden"]),
        tests("DiagnosticsTests", ["Diagnostics", "EventLoop", "Wire", "Base"]),
        tests("KeyImportTests", ["KeyImport", "Base"]),
        tests("DaemonTests", ["Daemon", "EventLoop", "Base"]),
        tests("DaemonMainTests", ["DaemonMain", "Daemon", "EventLoop", "Base", argumentParser]),
        tests(
            "StoreTests",
            ["Store", "ReleaseBundle", "Prometheus", "Raft", "MVCC", "WAL", "Wire", "Base"]),
        tests(
            "SimulationTests", ["Simulation", "Store", "Raft", "MVCC", "WAL", "Wire", "Base"],
            resources: ["Mutants"]),
        tests("ClusterSimulationTests", ["ClusterSimulation", "Base"]),
        tests("JoinTests", ["Join", "Client", "Daemon", "TLS", "Wire", "Base"]),
        tests(
            "UpdateTests",
            [
                "ReleaseBundle", "ClusterModel", "BootSlots", "UpdateEngine", "Omaha", "Wire",
                "Base",
            ],
            resources: ["Fixtures"]),
        tests(
            "RolloutEngineTests",
            [
                "RolloutEngine", "Placement", "Base", "ClusterModel", "NetworkModel", "Volumes",
                "Problems", "Wire",
            ]),
        tests(
            "PatchesTests",
            [
                "Patches", "PatchKey", "Problems", "ClusterModel", "ReleaseBundle", "TLS", "Wire",
                "Base",
            ]),
        tests("OmahaTests", ["Omaha", "Base", "ClusterModel", "OmahaServer", "Wire"]),
        tests(
            "TakeoverTests",
            ["Takeover", "CloudConfig", "PlatformData", "Join", "NetworkModel", "Base"]),
        tests("InstallerTests", ["Installer", "BootSlots"]),
        tests("UpdateSimulationTests", ["UpdateSimulation"]),
        tests("HouseTests", []),
    ],
    swiftLanguageModes: [.v6]
)

// MARTLET_TARGETS keeps only the targets that it names, and what they import. The name of a group
// of Sources stands for its tests: those whose first import is in that group.
if let wanted = Context.environment["MARTLET_TARGETS"]?.split(separator: " ") {
    let all = package.targets
    func imports(of target: Target) -> [Target] {
        target.dependencies.compactMap {
            guard case .byNameItem(let name, _) = $0 else { return nil }
            return all.first { $0.name == name }
        }
    }
    var pending = all.filter { target in
        let group = imports(of: target).first?.path?.split(separator: "/")[1]
        return wanted.contains { $0 == target.name || (target.isTest && $0 == group) }
    }
    var kept: Set<String> = []
    while let target = pending.popLast() {
        if kept.insert(target.name).inserted { pending += imports(of: target) }
    }
    package.targets = all.filter { kept.contains($0.name) }
}
