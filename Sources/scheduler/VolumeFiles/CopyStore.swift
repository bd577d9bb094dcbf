internal import Base
internal import Daemon
internal import Glibc
internal import Volumes
internal import Wire

/// The copies of a task's volumes on this machine. Besides `absent`, a copy can have the markers `kept`
/// and `staged`, which protect it from reuse, and `installed`, which has the ID of what it has displaced.
struct CopyStore {
    let task: VolumeTask
    let places: [VolumePlace]

    /// A state directory within another is part of that.
    init(_ task: VolumeTask, root: String = "/var/lib") throws {
        self.task = task
        places = try (task.data?.outermostVolumes ?? []).map { try VolumePlace($0, root: root) }
        guard !places.isEmpty else { throw VolumeFailure("no volume was named") }
    }

    var id: String { Hex.id(task.copy) }

    func locked<Value>(_ body: () throws -> Value) throws -> Value {
        let locks = try places.map { place in
            try Paths.make(place.folder)
            return try Paths.lock(place.folder)
        }
        defer { extendLifetime(locks) }
        return try body()
    }

    /// The copies that no record names.
    private func spares(of place: VolumePlace) throws -> [String] {
        try place.copies().filter { id in
            try !task.keep.contains(id)
                && !["kept", "staged"].contains { try Paths.exists("\(place.copy(id))/\($0)") }
        }
    }

    /// Deletes what was unpacked for a command that died before it had asked for the restore.
    private func removeUnclaimed(of place: VolumePlace) throws {
        for copy in try place.copies().map(place.copy) {
            guard let info = Paths.info(copy + "/staged"),
                time(nil) - info.st_mtim.tv_sec > Limits.staged,
                try !Paths.exists(copy + "/installed")
            else { continue }
            try Paths.rename(copy, to: place.folder + "/scratch-\(id)/" + copy.suffix(16))
        }
    }

    /// A restored store names a standby copy that a newer one has replaced.
    private func resolve(_ id: String) throws -> String? {
        let candidates = try [id] + spares(of: places[0]).filter { $0 > id }.reversed()
        return try candidates.first { id in try places.allSatisfy { try Paths.exists($0.copy(id)) }
        }
    }

    /// The last standby copy, which stays as it is while the next is made.
    func base() throws -> String? {
        task.baseCopy == 0 ? nil : try resolve(Hex.id(task.baseCopy)) ?? Hex.id(task.baseCopy)
    }

    /// Whether the copy has data. One that `resolve` would choose takes its ID, so that it is not reused.
    func find() throws -> Bool {
        var hasData = false
        for place in places where try Paths.exists(place.folder) {
            let lock = try Paths.lock(place.folder)
            defer { extendLifetime(lock) }
            if try !Paths.exists(place.copy(id)), let later = try spares(of: place).last, later > id
            {
                try Paths.rename(place.copy(later), to: place.copy(id))
            }
            if try Paths.exists(place.copy(id) + "/data") { hasData = true }
        }
        return hasData
    }

    // MARK: Receiving

    /// Brings the copy before the last up to the last, so that only new changes cross the network.
    func prepare() throws {
        try locked {
            guard try !Paths.exists(places[0].copy(id)) else { return }
            let base = try base()
            for place in places {
                try place.checkLocal()
                try place.checkReplaceable()
                let isResumed = try Paths.exists(place.incoming)
                var spares = try spares(of: place).filter { $0 != base }.map(place.copy)
                if !isResumed, let spare = spares.popLast() {
                    try Paths.rename(spare, to: place.incoming)
                }
                try place.delete(spares)
                for marker in ["absent", "installed"] {
                    try Paths.remove("\(place.incoming)/\(marker)")
                }
                try Paths.make(place.incoming)
                guard !isResumed, let last = base.map(place.copy), try Paths.exists(last + "/data")
                else { continue }
                try IncomingCopy(place.incoming).catchUp(with: last)
            }
        }
    }

    // MARK: Switching

    /// Returns whether there was data to set aside. After a permanent failure, all is as before.
    func install() throws -> Bool {
        try locked {
            guard let id = try resolve(id) else {
                throw VolumeFailure("the copy is not on the disk")
            }
            let asides = places.map { $0.copy(Hex.id(task.aside)) }
            do {
                for (place, aside) in zip(places, asides) {
                    try install(place.copy(id), aside, place)
                }
            } catch {
                let left = places.filter { (try? uninstall($0.copy(id), $0)) == nil }
                throw VolumeFailure("\(error)", isPermanent: left.isEmpty)
            }
            let empty = try asides.filter { try !Paths.exists($0 + "/data") }
            guard empty.count < asides.count else { return false }
            for aside in empty { try? mark(aside, "absent", "kept") }
            return true
        }
    }

    private func mark(_ copy: String, _ markers: String...) throws {
        try Paths.make(copy)
        for marker in markers { try Paths.write("\(copy)/\(marker)") }
    }

    private func install(_ copy: String, _ aside: String, _ place: VolumePlace) throws {
        let hasData = try Paths.exists(copy + "/data")
        guard try hasData || Paths.exists(copy + "/absent") else {
            guard try Paths.exists(copy + "/installed") else {
                throw VolumeFailure("'\(copy)' is empty")
            }
            return
        }
        try Paths.write(copy + "/installed", Array(Hex.id(task.aside).utf8))
        if FileStamp(of: place.data) != nil, try !Paths.open(place.data).names().isEmpty {
            try place.checkUnused()
            try mark(aside, "kept")
            try place.take(into: aside)
        }
        if hasData { try place.fill(from: copy) } else { try place.forget() }
    }

    func uninstall() throws {
        try locked {
            guard let id = try resolve(id) else { return }
            for place in places { try uninstall(place.copy(id), place) }
        }
    }

    private func uninstall(_ copy: String, _ place: VolumePlace) throws {
        guard try Paths.exists(copy + "/installed") else { return }
        let aside = place.copy(
            String(decoding: try SmallFile.read(copy + "/installed", limit: 16), as: UTF8.self))
        if try !isFilled(copy) {
            try place.checkUnused()
            try place.take(into: copy)
        }
        if try Paths.exists(aside + "/data") {
            try place.fill(from: aside)
        } else {
            try place.forget()
        }
        try Paths.remove(aside)
        try Paths.remove(copy + "/installed")
    }

    private func isFilled(_ copy: String) throws -> Bool {
        try Paths.exists(copy + "/data") || Paths.exists(copy + "/absent")
    }

    func retire() throws {
        for place in places {
            let copy = place.copy(id)
            try place.checkUnused()
            if try !isFilled(copy) {
                if task.protects { try mark(copy, "kept") }
                if task.deletes {
                    try place.delete([place.data])
                } else if try Paths.exists(place.data) {
                    try mark(copy)
                    try place.take(into: copy)
                } else {
                    try mark(copy, "absent")
                }
            }
            try place.forget()
        }
    }

    func discard() throws {
        for place in places where try Paths.exists(place.folder) {
            let lock = try Paths.lock(place.folder)
            defer { extendLifetime(lock) }
            let spares =
                task.keepsSpare ? [] : try spares(of: place).map(place.copy) + [place.incoming]
            try place.delete([place.copy(id)] + spares)
        }
    }

    // MARK: Archives

    /// Makes a directory for each volume. A unit deletes them when this process has ended, however it does.
    func withScratch(_ body: ([String]) throws -> Void) throws {
        let paths = places.map { "\($0.folder)/scratch-\(id)" }
        for path in paths { try Paths.make(path) }
        let lock = try Paths.lock(paths[0])
        defer { extendLifetime(lock) }
        try Tool.run(
            SchedulerPrograms.transient("Delete a temporary copy of a volume")
                + ["flock", paths[0], "rm", "-rf", "--one-file-system", "--"] + paths)
        try places.forEach(removeUnclaimed)
        try body(paths)
    }
}
