/// The file in which a release travels: a signed manifest, then the compressed segments of the root
/// file system and of the kernel image. docs/reference/releases.md specifies the format.
///
/// - The format is frozen: a machine must be able to install every later release. New manifest fields
///   and new parts are ignored by this reader; any other change needs a new format version.
/// - A delta is a bundle whose segments are compressed against ranges of an older release. Each one
///   is hashed on its own, so a damaged old release is noticed before anything is written from it.
/// - `BundleReader` parses no manifest before its signature is verified, and decompresses no segment
///   before its hash is verified. It holds one segment at a time.
///
/// Imports: `CTLS` (SHA-256, Ed25519), `CZstd`, `Base`; the C library for the builder's threads.
/// Never: files, sockets, slots.
package enum ReleaseBundle {
    package static let magic = Array("MARTLETU".utf8)
    package static let formatVersion: UInt32 = 1
    package static let product = "martlet"
    /// The cluster versions at which the store of this program's release can run.
    package static let clusterVersions: ClosedRange<UInt32> = 1...3

    /// The architecture of this program, as systemd names it.
    #if arch(arm64)
        package static let architecture = "arm64"
    #else
        package static let architecture = "x86-64"
    #endif
}
