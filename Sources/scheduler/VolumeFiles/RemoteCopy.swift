internal import Base
internal import Daemon
internal import Glibc
internal import UnitFiles
internal import Volumes
internal import Wire

/// Sends a task's volumes to another machine's `Receiver`. Each call begins with two frames:
///
///     "live INDEX" or "last INDEX", a manifest   and rsync's protocol follows
///     "seal", a digest or "-" for each volume    the copy is complete
struct RemoteCopy {
    let store: CopyStore
    let tls: [String]

    func send(onProgress: @escaping (VolumeProgress) -> Void) throws -> VolumeProgress {
        let action = store.task.action
        for place in store.places where action != .sendStopped {
            try place.checkLocal()
            try place.checkReplaceable()
        }
        guard
            try !store.task.mustExist || store.places.contains(where: { try Paths.exists($0.data) })
        else {
            throw VolumeFailure(
                "the \(store.places[0].name.volume) does not exist. See 'martlet volume promote', 'restore' and 'abandon'"
            )
        }
        let sender = Sender(store) { index, rsync in
            let manifest = rsync.scan.manifest.encoded
            return try call("\(rsync.isLive ? "live" : "last") \(index)", manifest) { relay in
                let shell = relay.map { "'\($0.replacing("'", with: "''"))'" }.joined(
                    separator: " ")
                return try rsync.run(to: ["--rsh=\(shell)", "target::volume/"])
                    &+ UInt64(manifest.count)
            }
        }
        sender.onProgress = onProgress
        guard action != .send else {
            try sender.copyLive()
            return sender.progress
        }
        for place in store.places where action == .sendStopped { try place.checkUnused() }
        let digests = try action == .sendFrozen ? sender.copyRunning() : sender.copyAtRest()
        _ = try call(
            "seal", Array(digests.map { $0.map { "\($0)" } ?? "-" }.joined(separator: " ").utf8),
            Tool.run)
        return sender.progress
    }

    /// Whether a volume was deleted and made again since the last standby copy.
    func isRecreated() throws -> Bool {
        let copied = store.places.filter { !store.task.lastAbsent.contains($0.name.name) }
        let paths = try copied.map(\.data).filter(Paths.exists)
        guard store.task.action == .sendFrozen, store.task.lastFrozenAt != 0, !paths.isEmpty else {
            return false
        }
        return try Tool.run(["stat", "--format=%.9W", "--"] + paths).split(separator: "\n").contains
        {
            UInt64($0.filter(\.isNumber)) ?? 0 > store.task.lastFrozenAt
        }
    }

    /// `body` gets the command of a `RsyncBridge`, which inherits the task and the two frames as a file.
    /// The relay appends the exit code of a receiver that fails, which rsync does not always pass on.
    private func call<Value>(
        _ request: String, _ payload: [UInt8], _ body: ([String]) throws -> Value
    ) throws -> Value {
        let file = try Tool.memoryFile()
        defer { extendLifetime(file) }
        for frame in [
            store.task.encoded, Array(tls.joined(separator: "\0").utf8), Array(request.utf8),
            payload,
        ] {
            try Frames.write(frame, to: file)
        }
        let end = lseek(file.raw, 0, SEEK_CUR)
        lseek(file.raw, 0, SEEK_SET)
        _ = fcntl(file.raw, F_SETFD, 0)
        do {
            return try body([SchedulerPrograms.own, "volume", "connect", "\(file.raw)"])
        } catch {
            lseek(file.raw, end, SEEK_SET)
            guard (try? file.read(limit: 1)) == [UInt8(VolumeFailure.noSpaceCode)] else {
                throw error
            }
            throw VolumeFailure("\(error)", lacksSpace: true)
        }
    }
}

/// Answers one call of a `RemoteCopy`.
struct Receiver {
    let store: CopyStore

    func serve(_ input: FileDescriptor, _ output: FileDescriptor) throws {
        let request = String(decoding: try Frames.read(from: input), as: UTF8.self).split(
            separator: " ")
        let payload = try Frames.read(from: input)
        try store.locked {
            guard
                try store.places.allSatisfy({
                    try Paths.exists($0.incoming) && !Paths.exists($0.copy(store.id))
                })
            else { throw VolumeFailure("the target no longer expects this copy") }
            guard request != ["seal"] else {
                return try seal(
                    String(decoding: payload, as: UTF8.self).split(separator: " ").map {
                        UInt64($0)
                    })
            }
            guard let index = request.last.flatMap({ Int($0) }),
                store.places.indices.contains(index),
                let manifest = Manifest(payload)
            else { throw VolumeFailure("invalid request") }
            let path = store.places[index].incoming
            try IncomingCopy(path).expect(manifest)
            try runDaemon(in: path, input, output)
            if request[0] == "live" { try Paths.sync(path) }
        }
    }

    /// The sender chooses rsync's options, so rsync sees nothing but the copy; rsyncd.conf(5).
    private func runDaemon(in path: String, _ input: FileDescriptor, _ output: FileDescriptor)
        throws
    {
        let config = """
            log file = /dev/null
            reverse lookup = no
            [volume]
            path = \(path)/data
            use chroot = yes
            read only = no
            write only = yes
            uid = 0
            gid = 0
            numeric ids = yes
            munge symlinks = no

            """
        let file = path + "/rsyncd.conf"
        if (try? SmallFile.read(file, limit: Limits.output)) != Array(config.utf8) {
            try Paths.write(file, Array(config.utf8))
        }
        // The sending rsync reports the errors of both.
        _ = try Tool(
            ["rsync", "--server", "--daemon", "--config=\(file)", "."], input: input, output: output
        ).wait()
    }

    func seal(_ digests: [UInt64?]) throws {
        guard digests.count == store.places.count else { throw VolumeFailure("invalid request") }
        for (place, digest) in zip(store.places, digests) {
            if digest == nil, let base = try store.base(),
                try Paths.exists(place.copy(base) + "/data")
            {
                throw VolumeFailure(
                    "the \(place.name.volume) no longer exists, so its last copy is kept")
            }
            try IncomingCopy(place.incoming).verify(digest)
            try Paths.sync(place.incoming)
        }
        for place in store.places { try Paths.rename(place.incoming, to: place.copy(store.id)) }
    }
}
