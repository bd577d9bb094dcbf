internal import Base
internal import ClusterModel
internal import ClusterOperations
internal import ClusterQueries
internal import CommandBase
internal import Daemon
internal import EventLoop
internal import Glibc
internal import ImageCatalog
internal import Patches
internal import ReleaseBundle
internal import Wire

/// Runs a builder with podman, in the job's own cgroup. It gets no key.
struct BuilderContainer {
    enum Task {
        case check
        case build(String)
        /// Only the job itself writes files.
        case packing
    }

    private static let repository = "localhost/\(ReleaseBuilder.repository)"
    static let folder = "/var/lib/martlet/patch"
    private static let name = "martlet-patch"
    private static let authorities = "/etc/ssl/certs/ca-certificates.crt"

    private let builder: ReleaseBuilder
    private let settings: PatchSettings
    private let session: CommandContext

    init(_ builder: ReleaseBuilder, _ settings: PatchSettings, _ session: CommandContext) {
        (self.builder, self.settings, self.session) = (builder, settings, session)
    }

    /// Returns the packages that it has found or built.
    func run(_ task: Task) throws(CommandError) -> PackageList {
        let image = try load()
        try prepare(for: task)
        if !settings.archiveKey.isEmpty { try write(settings.archiveKey, to: "archive-key") }
        if let pem = try? SmallFile.read(Self.authorities, limit: PatchJobLimits.file) {
            try write(pem, to: "ca-certificates.crt")
        }
        let variables =
            [
                ("MARTLET_MIRROR", settings.mirror),
                ("MARTLET_SECURITY_MIRROR", settings.securityMirror),
            ]
            + ["http_proxy", "https_proxy", "no_proxy"].map { ($0, session.variable($0) ?? "") }
        let given = variables.filter { !$0.1.isEmpty }
        // The values stay out of the arguments, because a proxy's URL may have a password.
        let options =
            [
                "run", "--rm", "--replace", "--name=\(Self.name)", "--cap-add=SYS_ADMIN",
                "--read-only", "--read-only-tmpfs=false", "--network=host",
                "--cgroups=disabled", "--pull=never", "--log-driver=none",
                "--volume=\(Self.folder):/work",
            ] + given.map { "--env=\($0.0)" } + [image]
        if case .build(let version) = task {
            try watch(options + ["build", version], given, within: PatchJobLimits.build)
        } else {
            try watch(options + ["check"], given, within: PatchJobLimits.check)
        }
        guard let packages = PackageList(read("packages")) else {
            throw .failed("the builder has not written a valid list of packages")
        }
        return packages
    }

    /// Makes an empty folder, if the machine has room for the task.
    func prepare(for task: Task) throws(CommandError) {
        removeFiles()
        try Descriptor.makeFolder(Self.folder)
        if case .check = task { return try requireSpace(0) }
        try requireSpace(PatchJobLimits.disk.build)
        guard let free = Self.availableMemory, free < PatchJobLimits.memory else { return }
        throw .failed(
            "a build needs \(Self.size(PatchJobLimits.memory)) of memory, and \(Self.size(free)) are available"
        )
    }

    /// In bytes; nil if the kernel does not say.
    private static var availableMemory: UInt64? {
        let facts = (try? SmallFile.read("/proc/meminfo", limit: PatchJobLimits.file)) ?? []
        let words = String(decoding: facts, as: UTF8.self).split(whereSeparator: \.isWhitespace)
        let kibibytes = words.drop { $0 != "MemAvailable:" }.dropFirst().first
        return kibibytes.flatMap { UInt64($0) }.map { $0 << 10 }
    }

    func removeFiles() {
        _ = Subprocess(
            ["rm", "-rf", "--one-file-system", Self.folder], timeout: PatchJobLimits.podman,
            on: session.loop)
    }

    private static func size(_ bytes: UInt64) -> String { Formatting.size(Int64(clamping: bytes)) }

    private func requireSpace(_ bytes: UInt64) throws(CommandError) {
        var facts = statvfs()
        guard unsafe statvfs(Self.folder, &facts) == 0 else { return }
        let (free, reserve) = (UInt64(facts.f_bavail * facts.f_frsize), PatchJobLimits.disk.reserve)
        guard free < bytes + reserve else { return }
        throw .failed(
            "the disk is too full: \(Self.size(free)) are free, and the job "
                + (bytes > 0 ? "needs \(Self.size(bytes)) and " : "")
                + "leaves \(Self.size(reserve)) to the applications")
    }

    private func write(_ bytes: [UInt8], to name: String) throws(CommandError) {
        try Descriptor.replace("\(Self.folder)/\(name)", bytes, mode: 0o644)
    }

    private func read(_ name: String) -> [UInt8] {
        (try? SmallFile.read("\(Self.folder)/\(name)", limit: PatchJobLimits.file)) ?? []
    }

    /// Ends the container if the disk fills up. Its output goes to the journal.
    private func watch(
        _ words: [String], _ variables: [(String, String)], within limit: Instant.Span
    )
        throws(CommandError)
    {
        let program = Child.Program(
            "podman", words, environment: Subprocess.environment + variables.map { "\($0)=\($1)" },
            output: .ours, errors: .ours)
        var result: Subprocess?
        let run = Subprocess.start(program, timeout: limit, on: session.loop) { result = $0 }
        defer {
            run.cancel()
            if result?.status != 0 { _ = try? podman(["rm", "--force", "--time=0", Self.name]) }
        }
        while !session.loop.run(for: PatchJobLimits.poll, until: { result != nil }) {
            guard !session.loop.isStopping else { throw .failed("interrupted") }
            try requireSpace(0)
        }
        guard let result, result.status != 0 else { return }
        let reason = String(decoding: read("error").prefix { $0 != 0x0A }, as: UTF8.self)
        guard reason.isEmpty else { throw .failed(reason) }
        guard !result.hasTimedOut else { throw .failed("the builder has not finished in time") }
        throw .failed(
            result.exitCode.map { "the builder has ended with the code \($0)" } ?? result.errors)
    }

    private func podman(_ words: [String]) throws(CommandError) -> String {
        let result = Subprocess(
            ["podman"] + words, timeout: PatchJobLimits.podman, on: session.loop)
        guard result.status == 0 else {
            let reason = result.errors.split(separator: "\n").last ?? ""
            throw .failed("cannot load the builder: \(reason)")
        }
        return result.output
    }

    // MARK: The image

    /// Returns its name in podman's storage, which keeps no other builder.
    private func load() throws(CommandError) -> String {
        let view = try session.read(ClusterReader([.pushedImages]), "read the pushed images").view
        guard let image = view.pushedImages.find(ImageName(builder.image), in: "")?.content,
            let layout = ImageLayout(image, for: "amd64")
        else {
            throw .failed(
                "the builder of version \(builder.version) was removed. Add it with 'martlet update patches on --builder FILE'"
            )
        }
        let name = "\(Self.repository):\(image.localTag)"
        let present = try podman(["images", "--format={{.Repository}}:{{.Tag}}", Self.repository])
            .split(separator: "\n").map(String.init)
        guard !present.contains(name) else { return name }
        try prepare(for: .check)
        try requireSpace(image.blobs.reduce(0) { $0 + 4 * $1.size })
        for file in layout.files {
            do throws(CommandError) {
                try ImageBlobReader(view, session).copy(
                    file.blob, to: "\(Self.folder)/\(file.name)")
            } catch {
                throw .failed("cannot load the builder: \(error.message)")
            }
        }
        let id = try podman(["pull", "--quiet", "dir:\(Self.folder)"]).prefix { !$0.isNewline }
        _ = try podman(["tag", String(id), name])
        for old in present { _ = try? podman(["rmi", old]) }
        return name
    }
}
