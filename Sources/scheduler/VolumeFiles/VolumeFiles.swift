/// Copies, archives and replaces the files of volumes, with rsync and tar.
///
/// The scheduler's sandbox cannot read them, so this runs as `martlet-scheduler volume VERB` in
/// transient units. All calls block.
///
/// - `VolumePlace` has a volume's paths, and `CopyStore` the operations on its copies.
/// - `Sender` makes the passes of one copy, the last in a `Freeze`. `IncomingCopy` takes them.
/// - `TreeScan` and `Manifest` find the changes that rsync's check of size and time would miss.
/// - `Census` notices that a volume has lost all its files.
/// - `RsyncBridge` carries rsync's protocol to the other machine's scheduler.
/// - `ArchiveWriter` and `ArchiveReader` convert volumes to and from tar archives, which
///   `ChunkMarks` prepares for restic.
/// - `FileArchive` packs a large relative mount that is only read as an image.
/// - `MountHelper` makes a volume of a relative mount that is written to, and brings local edits there.
/// - `QuotaHelper` puts what a confined container writes under its namespace's `ProjectQuota`.
///
/// Invariants:
/// - Only such edits are written into a volume in its place. Otherwise it is replaced whole, by renaming.
/// - A copy gets its ID only when it is complete, verified and on the disk.
/// - A volume or a copy is renamed before its files are deleted, so it is whole or gone.
/// - Every operation can be repeated after a crash.
/// - Frozen units are thawed in time, whatever happens to this process or to systemd.
///
/// Imports: `Volumes`, `Daemon`, `Client`, `Wire`, `Base` and their like, the C library. Never: the store.
internal import Base
internal import Daemon
internal import Glibc
package import Wire

package enum VolumeHelper {
    package enum Verb: String {
        /// Reads a task as a frame, and prints its reports as frames. The arguments are TLS files.
        case run
        /// rsync's remote shell, and what answers it.
        case connect, receive
        /// The archives are sequences of frames; see `Frames`.
        case export
        /// The same for the task's `baseCopy`. A release without this verb would export the current one.
        case exportCopy = "export-copy"
        case stage
        case stageTrusted = "stage-trusted"
        /// The task has cgroups in place of its units.
        case freeze, thaw
        /// Prints a report with the volumes' fresh starts.
        case census
    }

    /// The arguments of martlet-scheduler. Other users can see them, so they leave out the secret.
    package static func arguments(_ verb: Verb, _ task: VolumeTask) -> [String] {
        var task = task
        task.secret = []
        return ["volume", verb.rawValue, Base64.encode(task.encoded)]
    }

    /// Returns the exit code; nil if the arguments are the daemon's.
    package static func runIfRequested(_ arguments: [String]) -> Int32? {
        guard arguments.count > 2, arguments[1] == "volume", let verb = Verb(rawValue: arguments[2])
        else { return nil }
        signal(SIGPIPE, SIG_IGN)
        do {
            try perform(verb, Array(arguments.dropFirst(3)))
            return 0
        } catch {
            let line = "\(VolumeFailure.prefix)\(VolumeFailure(error))\n"
            try? FileDescriptor(borrowing: 2).writeAll(Array(line.utf8))
            return VolumeFailure(error).lacksSpace ? VolumeFailure.noSpaceCode : 1
        }
    }

    private static func perform(_ verb: Verb, _ arguments: [String]) throws {
        let (input, output) = (FileDescriptor(borrowing: 0), FileDescriptor(borrowing: 1))
        if verb == .connect { return try RsyncBridge(arguments).run() }
        let encoded =
            verb == .run ? try Frames.read(from: input) : Base64.decode(arguments.first ?? "") ?? []
        let task = try VolumeTask(decoding: encoded.span)
        if verb == .run {
            return try Frames.write(run(task, tls: arguments, output).encoded, to: output)
        }
        var store: CopyStore { get throws { try CopyStore(task) } }
        let groups = (task.data?.units ?? []).map(ControlGroup.init)
        switch verb {
        case .freeze: try Freeze.hold(groups, for: .milliseconds(UInt64(task.maxPauseMs)), output)
        case .thaw: for group in groups { group.thaw() }
        case .receive: try Receiver(store: store).serve(input, output)
        case .export: try ArchiveWriter(store: store).write(ArchiveWriter.sender(output, input))
        case .exportCopy:
            try ArchiveWriter(store: store).writeCopy(ArchiveWriter.sender(output, input))
        case .stage, .stageTrusted:
            try ArchiveReader(store: store, isTrusted: verb != .stage).read(input)
        case .census:
            let starts = try Census.take(of: task.data?.volumes ?? [])
            try output.writeAll(VolumeTaskReport(freshStarts: starts).encoded)
        case .run, .connect: break
        }
    }

    private static func run(_ task: VolumeTask, tls: [String], _ output: FileDescriptor)
        -> VolumeTaskReport
    {
        var report = VolumeTaskReport(name: task.name)
        do {
            let store = try CopyStore(task)
            let all = try (task.data?.volumes ?? []).map { try VolumePlace($0) }
            switch task.action {
            case .receive: try store.prepare()
            case .send, .sendFrozen, .sendStopped:
                let copy = RemoteCopy(store: store, tls: tls)
                report.progress = try copy.send {
                    try? Frames.write(
                        VolumeTaskReport(name: task.name, progress: $0).encoded, to: output)
                }
                report.recreated = try copy.isRecreated()
                report.freshStarts = try Census.take(of: task.data?.volumes ?? [])
            case .install: report.setAside = try Census.forgetting(all, store.install)
            case .uninstall: try Census.forgetting(all, store.uninstall)
            case .retire: try Census.forgetting(all, store.retire)
            case .discard: try store.discard()
            case .find: report.missing = try !store.find()
            case .unrecognized: throw VolumeFailure("the task is of a later release")
            }
            report.done = true
        } catch {
            (report.failure, report.permanent) = (
                VolumeFailure(error).description, VolumeFailure(error).isPermanent
            )
        }
        return report
    }
}

struct VolumeFailure: Error, CustomStringConvertible {
    /// It marks our own messages among those of rsync.
    static let prefix = "martlet: "
    /// The exit code for `lacksSpace`: EX_CANTCREAT of sysexits.h.
    static let noSpaceCode: Int32 = 73

    let description: String
    /// Another attempt would fail too.
    let isPermanent: Bool
    let lacksSpace: Bool

    init(_ description: String, isPermanent: Bool = true, lacksSpace: Bool = false) {
        (self.description, self.isPermanent) = (description, isPermanent)
        self.lacksSpace = lacksSpace
    }

    init(_ error: any Error) {
        let isFull = [FileError.system(ENOSPC), .system(EDQUOT)].contains(error as? FileError)
        self = error as? VolumeFailure ?? VolumeFailure("\(error)", lacksSpace: isFull)
    }
}
