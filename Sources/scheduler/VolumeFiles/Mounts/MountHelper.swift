internal import Daemon
internal import Glibc
internal import UnitFiles
package import Wire

/// `martlet-scheduler mounts VERB`, which keeps what containers write to relative mounts.
///
/// Units run `prepare UNIT UNIT-FILE FILES` before their container and `check` after it. `watch` runs
/// as a unit of its own. `martlet compose up` makes the `Call`s.
package enum MountHelper {
    /// Each listing of its input is one frame, and its output is a bare listing.
    package enum Call: String {
        /// Prints what the workstation had at the last deployment.
        case sent
        /// Reads entries, and prints what the volume has at their paths.
        case inspect
        /// Reads the present entries, the wanted ones, each wanted file as frames up to an empty one,
        /// and what `sent` is to print from then on.
        case edit
    }

    static let command = "mounts"
    /// The exit code if the machine does not have the volume: EX_NOINPUT of sysexits.h.
    package static let missingCode: Int32 = 66

    /// The arguments of martlet-scheduler.
    package static func arguments(_ call: Call, _ name: VolumeName) -> [String] {
        [command, call.rawValue, name.isStateDirectory ? "file" : "folder", name.name]
    }

    /// Returns the exit code; nil if the arguments are the daemon's.
    package static func runIfRequested(_ arguments: [String]) -> Int32? {
        guard arguments.count > 2, arguments[1] == command else { return nil }
        let words = Array(arguments[3...])
        do {
            switch (arguments[2], Call(rawValue: arguments[2]), words.count) {
            case ("prepare", _, 3): try prepare(words[0], source: words[1], files: words[2])
            case ("check", _, 0): try MountCopies().check().forEach(report)
            case ("watch", _, 0): try MountCopies().watch(report: report)
            case (_, let call?, 2):
                let name = VolumeName(name: words[1], isStateDirectory: words[0] == "file")
                let place = try VolumePlace(name)
                guard try Paths.exists(place.data) else { return missingCode }
                try answer(call, place)
            default: return nil
            }
            return 0
        } catch {
            report("\(VolumeFailure(error))")
            return 1
        }
    }

    static func report(_ message: String) {
        try? FileDescriptor(borrowing: 2).writeAll(
            Array("\(VolumeFailure.prefix)\(message)\n".utf8))
    }

    private static func prepare(_ unit: String, source: String, files: String) throws {
        let text = try SmallFile.read(source, limit: UnitFiles.Limits.file)
        let file = UnitFile(String(decoding: text, as: UTF8.self))
        let (mounts, attached) = (RelativeMount.all(in: file), try FileMount.all(in: file))
        let user = mounts.allSatisfy { $0.access == .reader } ? nil : try ContainerUser(of: file)
        for mount in mounts {
            let open = { (path: String) in _ = try user?.takeOver(path, as: mount.access) }
            guard let name = attached.first(where: { $0.target == mount.target })?.copyName else {
                let place = try VolumePlace(mount.volumeName)
                if !mount.isFile, try Paths.exists(place.data) {
                    try MountCopies().locked(place.register)
                }
                try open(place.name.source(in: place.data))
                continue
            }
            try MountCopies().mount(
                mount, for: MountCopy.User(unit: unit, link: "\(files)/\(name)"),
                merges: PlainMounts.areMerged(in: file), prepare: open)
        }
        try MountCopies().startWatcher()
    }

    private static func answer(_ call: Call, _ place: VolumePlace) throws {
        let (input, output) = (FileDescriptor(borrowing: 0), FileDescriptor(borrowing: 1))
        let volume = try MountVolume(place.data, isFile: place.name.isStateDirectory)
        func listing() throws -> [MountEntry] {
            let bytes = try Frames.read(from: input)
            return try MountListing(decoding: bytes.span).entries
        }
        switch call {
        case .sent:
            // An entry without content tells an empty volume from one with files of unknown origin.
            let sent =
                try Paths.open(place.data).names().isEmpty ? [MountEntry(path: ".")] : volume.sent
            try output.writeAll(MountListing(entries: sent).encoded)
        case .inspect:
            let entries = try listing().map { try volume.entry(at: $0.path) }
            try output.writeAll(MountListing(entries: entries).encoded)
        case .edit:
            func next() throws -> [UInt8] {
                let bytes = try Frames.read(from: input)
                try Paths.requireSpace(UInt64(bytes.count), in: place.data)
                return bytes
            }
            try volume.change(listing(), to: listing()) { _ in next }
            try volume.record(sent: listing())
        }
    }
}
