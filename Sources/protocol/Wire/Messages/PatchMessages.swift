// Made by proto/generate from proto/patch.proto. Do not edit.

package import Base
package import CProtobuf
package import StoreWire

/// The container image that rebuilds one release of the operator's with newer packages.
package struct ReleaseBuilder: WireMessage {
    package var version: String
    /// A pushed image, with its digest.
    package var image: String
    /// As in UpdateRecord.
    package var genericKernel: Bool

    package init() { self.init(version: "") }

    package init(version: String = "", image: String = "", genericKernel: Bool = false) {
        self.version = version
        self.image = image
        self.genericKernel = genericKernel
    }
}

extension ReleaseBuilder {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ReleaseBuilder: @unsafe Packed {
    package static var name: StaticString { "ReleaseBuilder" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Patch__ReleaseBuilder>) {
        unsafe martlet__patch__release_builder__init(raw)
    }

    package init(unpacking raw: Martlet__Patch__ReleaseBuilder) {
        self.init()
        version = unsafe String(unpacking: raw.version)
        image = unsafe String(unpacking: raw.image)
        genericKernel = unsafe raw.generic_kernel != 0
    }

    package func pack(into raw: inout Martlet__Patch__ReleaseBuilder, _ arena: MessageArena) {
        unsafe raw.version = arena.copy(version)
        unsafe raw.image = arena.copy(image)
        unsafe raw.generic_kernel = genericKernel ? 1 : 0
    }
}

package struct PatchSettings: WireMessage {
    package var on: Bool
    /// When the cluster changes by itself, in UTC, such as "Sun 02:00 4h". They also hold while
    /// `on` is
    /// false, for services' images. Empty for the default.
    package var windows: [String]
    /// Empty for Debian's own archive.
    package var mirror: String
    package var securityMirror: String
    /// The OpenPGP key of a mirror that signs its own lists; empty for Debian's keys.
    package var archiveKey: [UInt8]
    package var builders: [ReleaseBuilder]
    /// Rises with each request for a check, which an operator's change is too.
    package var generation: UInt64
    /// When `on` was last set; 0 until somebody has chosen, or the first builder has turned it on.
    package var since: UInt64

    package init() { self.init(on: false) }

    package init(
        on: Bool = false,
        windows: [String] = [],
        mirror: String = "",
        securityMirror: String = "",
        archiveKey: [UInt8] = [],
        builders: [ReleaseBuilder] = [],
        generation: UInt64 = 0,
        since: UInt64 = 0
    ) {
        self.on = on
        self.windows = windows
        self.mirror = mirror
        self.securityMirror = securityMirror
        self.archiveKey = archiveKey
        self.builders = builders
        self.generation = generation
        self.since = since
    }
}

extension PatchSettings {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension PatchSettings: @unsafe Packed {
    package static var name: StaticString { "PatchSettings" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Patch__PatchSettings>) {
        unsafe martlet__patch__patch_settings__init(raw)
    }

    package init(unpacking raw: Martlet__Patch__PatchSettings) {
        self.init()
        on = unsafe raw.on != 0
        windows = unsafe Array(unpacking: raw.windows, raw.n_windows)
        mirror = unsafe String(unpacking: raw.mirror)
        securityMirror = unsafe String(unpacking: raw.security_mirror)
        archiveKey = unsafe [UInt8](unpacking: raw.archive_key)
        builders = unsafe Array(unpacking: raw.builders, raw.n_builders)
        generation = unsafe raw.generation
        since = unsafe raw.since
    }

    package func pack(into raw: inout Martlet__Patch__PatchSettings, _ arena: MessageArena) {
        unsafe raw.on = on ? 1 : 0
        unsafe raw.n_windows = windows.count
        unsafe raw.windows = arena.copy(windows)
        unsafe raw.mirror = arena.copy(mirror)
        unsafe raw.security_mirror = arena.copy(securityMirror)
        unsafe raw.archive_key = arena.copy(archiveKey)
        unsafe raw.n_builders = builders.count
        unsafe raw.builders = arena.copy(builders)
        unsafe raw.generation = generation
        unsafe raw.since = since
    }
}

package struct PackageChange: WireMessage {
    /// Its name in the archive, or in the release if the archive's list lacks it.
    package var name: String
    package var source: String
    /// Empty for a package that is added, and for one that is removed.
    package var oldVersion: String
    package var newVersion: String
    /// The new version is in the security archive.
    package var security: Bool

    package init() { self.init(name: "") }

    package init(
        name: String = "",
        source: String = "",
        oldVersion: String = "",
        newVersion: String = "",
        security: Bool = false
    ) {
        self.name = name
        self.source = source
        self.oldVersion = oldVersion
        self.newVersion = newVersion
        self.security = security
    }
}

extension PackageChange {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension PackageChange: @unsafe Packed {
    package static var name: StaticString { "PackageChange" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Patch__PackageChange>) {
        unsafe martlet__patch__package_change__init(raw)
    }

    package init(unpacking raw: Martlet__Patch__PackageChange) {
        self.init()
        name = unsafe String(unpacking: raw.name)
        source = unsafe String(unpacking: raw.source)
        oldVersion = unsafe String(unpacking: raw.old_version)
        newVersion = unsafe String(unpacking: raw.new_version)
        security = unsafe raw.security != 0
    }

    package func pack(into raw: inout Martlet__Patch__PackageChange, _ arena: MessageArena) {
        unsafe raw.name = arena.copy(name)
        unsafe raw.source = arena.copy(source)
        unsafe raw.old_version = arena.copy(oldVersion)
        unsafe raw.new_version = arena.copy(newVersion)
        unsafe raw.security = security ? 1 : 0
    }
}

/// A release that the job has built.
package struct PatchRelease: WireMessage {
    package var version: String
    /// As in CachedBundle.
    package var content: String
    /// The SHA-256 of its packages' names and versions.
    package var packages: String
    /// Against the release that the cluster ran when it was built.
    package var changes: [PackageChange]
    package var built: UInt64

    package init() { self.init(version: "") }

    package init(
        version: String = "",
        content: String = "",
        packages: String = "",
        changes: [PackageChange] = [],
        built: UInt64 = 0
    ) {
        self.version = version
        self.content = content
        self.packages = packages
        self.changes = changes
        self.built = built
    }
}

extension PatchRelease {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension PatchRelease: @unsafe Packed {
    package static var name: StaticString { "PatchRelease" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Patch__PatchRelease>) {
        unsafe martlet__patch__patch_release__init(raw)
    }

    package init(unpacking raw: Martlet__Patch__PatchRelease) {
        self.init()
        version = unsafe String(unpacking: raw.version)
        content = unsafe String(unpacking: raw.content)
        packages = unsafe String(unpacking: raw.packages)
        changes = unsafe Array(unpacking: raw.changes, raw.n_changes)
        built = unsafe raw.built
    }

    package func pack(into raw: inout Martlet__Patch__PatchRelease, _ arena: MessageArena) {
        unsafe raw.version = arena.copy(version)
        unsafe raw.content = arena.copy(content)
        unsafe raw.packages = arena.copy(packages)
        unsafe raw.n_changes = changes.count
        unsafe raw.changes = arena.copy(changes)
        unsafe raw.built = built
    }
}

package struct PatchRun: WireMessage {
    package var machine: String
    package var started: UInt64
    /// It stays 0 if the job is killed.
    package var ended: UInt64
    /// Of the PatchSettings that it has read.
    package var generation: UInt64
    /// One of the two is set when it has ended; human-readable.
    package var result: String
    package var failure: String
    /// The runs in a row that have not succeeded. A run counts itself until it has.
    package var failures: UInt32

    package init() { self.init(machine: "") }

    package init(
        machine: String = "",
        started: UInt64 = 0,
        ended: UInt64 = 0,
        generation: UInt64 = 0,
        result: String = "",
        failure: String = "",
        failures: UInt32 = 0
    ) {
        self.machine = machine
        self.started = started
        self.ended = ended
        self.generation = generation
        self.result = result
        self.failure = failure
        self.failures = failures
    }
}

extension PatchRun {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension PatchRun: @unsafe Packed {
    package static var name: StaticString { "PatchRun" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Patch__PatchRun>) {
        unsafe martlet__patch__patch_run__init(raw)
    }

    package init(unpacking raw: Martlet__Patch__PatchRun) {
        self.init()
        machine = unsafe String(unpacking: raw.machine)
        started = unsafe raw.started
        ended = unsafe raw.ended
        generation = unsafe raw.generation
        result = unsafe String(unpacking: raw.result)
        failure = unsafe String(unpacking: raw.failure)
        failures = unsafe raw.failures
    }

    package func pack(into raw: inout Martlet__Patch__PatchRun, _ arena: MessageArena) {
        unsafe raw.machine = arena.copy(machine)
        unsafe raw.started = started
        unsafe raw.ended = ended
        unsafe raw.generation = generation
        unsafe raw.result = arena.copy(result)
        unsafe raw.failure = arena.copy(failure)
        unsafe raw.failures = failures
    }
}

package struct PatchRecord: WireMessage {
    /// The present run, or the last one.
    package var run: PatchRun?
    /// When the archive was last compared with a release, that release, and how they differed.
    package var checked: UInt64
    package var checkedVersion: String
    package var changes: [PackageChange]
    /// Since when `changes` has had a security update.
    package var securitySince: UInt64
    /// The last release that was built. Machines take it unless it is `withdrawn`.
    package var release: PatchRelease?
    /// The archive has taken a package of `release` back.
    package var withdrawn: Bool
    /// The one before it, whose rollout may be the last.
    package var previous: PatchRelease?
    /// The cluster's public release key, and a certificate of the CA that names it; both in PEM
    /// form.
    /// A machine trusts the key for as long as it trusts that CA.
    package var key: [UInt8]
    package var endorsement: [UInt8]

    package init() { self.init(run: nil) }

    package init(
        run: PatchRun? = nil,
        checked: UInt64 = 0,
        checkedVersion: String = "",
        changes: [PackageChange] = [],
        securitySince: UInt64 = 0,
        release: PatchRelease? = nil,
        withdrawn: Bool = false,
        previous: PatchRelease? = nil,
        key: [UInt8] = [],
        endorsement: [UInt8] = []
    ) {
        self.run = run
        self.checked = checked
        self.checkedVersion = checkedVersion
        self.changes = changes
        self.securitySince = securitySince
        self.release = release
        self.withdrawn = withdrawn
        self.previous = previous
        self.key = key
        self.endorsement = endorsement
    }
}

extension PatchRecord {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension PatchRecord: @unsafe Packed {
    package static var name: StaticString { "PatchRecord" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Patch__PatchRecord>) {
        unsafe martlet__patch__patch_record__init(raw)
    }

    package init(unpacking raw: Martlet__Patch__PatchRecord) {
        self.init()
        run = unsafe PatchRun?(unpacking: raw.run)
        checked = unsafe raw.checked
        checkedVersion = unsafe String(unpacking: raw.checked_version)
        changes = unsafe Array(unpacking: raw.changes, raw.n_changes)
        securitySince = unsafe raw.security_since
        release = unsafe PatchRelease?(unpacking: raw.release)
        withdrawn = unsafe raw.withdrawn != 0
        previous = unsafe PatchRelease?(unpacking: raw.previous)
        key = unsafe [UInt8](unpacking: raw.key)
        endorsement = unsafe [UInt8](unpacking: raw.endorsement)
    }

    package func pack(into raw: inout Martlet__Patch__PatchRecord, _ arena: MessageArena) {
        unsafe raw.run = arena.copy(run)
        unsafe raw.checked = checked
        unsafe raw.checked_version = arena.copy(checkedVersion)
        unsafe raw.n_changes = changes.count
        unsafe raw.changes = arena.copy(changes)
        unsafe raw.security_since = securitySince
        unsafe raw.release = arena.copy(release)
        unsafe raw.withdrawn = withdrawn ? 1 : 0
        unsafe raw.previous = arena.copy(previous)
        unsafe raw.key = arena.copy(key)
        unsafe raw.endorsement = arena.copy(endorsement)
    }
}
