// Made by proto/generate from proto/image.proto. Do not edit.

package import Base
package import CProtobuf
package import StoreWire

package struct ImageBlob: WireMessage {
    /// The 32 bytes of its SHA-256 digest.
    package var sha256: [UInt8]
    /// Bytes, without the compression of this protocol.
    package var size: UInt64

    package init() { self.init(sha256: []) }

    package init(sha256: [UInt8] = [], size: UInt64 = 0) {
        self.sha256 = sha256
        self.size = size
    }
}

extension ImageBlob {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ImageBlob: @unsafe Packed {
    package static var name: StaticString { "ImageBlob" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Image__ImageBlob>) {
        unsafe martlet__image__image_blob__init(raw)
    }

    package init(unpacking raw: Martlet__Image__ImageBlob) {
        self.init()
        sha256 = unsafe [UInt8](unpacking: raw.sha256)
        size = unsafe raw.size
    }

    package func pack(into raw: inout Martlet__Image__ImageBlob, _ arena: MessageArena) {
        unsafe raw.sha256 = arena.copy(sha256)
        unsafe raw.size = size
    }
}

/// The image for one kind of processor.
package struct ImagePlatform: WireMessage {
    /// Such as "amd64".
    package var architecture: String
    package var manifest: ImageBlob?
    package var config: ImageBlob?
    package var layers: [ImageBlob]

    package init() { self.init(architecture: "") }

    package init(
        architecture: String = "",
        manifest: ImageBlob? = nil,
        config: ImageBlob? = nil,
        layers: [ImageBlob] = []
    ) {
        self.architecture = architecture
        self.manifest = manifest
        self.config = config
        self.layers = layers
    }
}

extension ImagePlatform {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ImagePlatform: @unsafe Packed {
    package static var name: StaticString { "ImagePlatform" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Image__ImagePlatform>) {
        unsafe martlet__image__image_platform__init(raw)
    }

    package init(unpacking raw: Martlet__Image__ImagePlatform) {
        self.init()
        architecture = unsafe String(unpacking: raw.architecture)
        manifest = unsafe ImageBlob?(unpacking: raw.manifest)
        config = unsafe ImageBlob?(unpacking: raw.config)
        layers = unsafe Array(unpacking: raw.layers, raw.n_layers)
    }

    package func pack(into raw: inout Martlet__Image__ImagePlatform, _ arena: MessageArena) {
        unsafe raw.architecture = arena.copy(architecture)
        unsafe raw.manifest = arena.copy(manifest)
        unsafe raw.config = arena.copy(config)
        unsafe raw.n_layers = layers.count
        unsafe raw.layers = arena.copy(layers)
    }
}

package struct PushedImage: WireMessage {
    /// The list of manifests, if the image's digest is that of a list. Otherwise it has one
    /// platform.
    package var index: ImageBlob?
    package var platforms: [ImagePlatform]
    /// In seconds since 1970.
    package var pushed: UInt64
    /// It was built for a Compose project, so its tag does not keep it.
    package var isBuild: Bool
    /// Since when nothing has kept it, in seconds since 1970; 0 while something does. The leading
    /// scheduler sets it, and deletes the image an hour later.
    package var unusedSince: UInt64
    /// The names under which a machine has pulled it, each as NAME:TAG@DIGEST with the registry's
    /// digest.
    /// That is not the image's digest here, because podman does not keep a registry's compressed
    /// layers.
    package var origins: [String]

    package init() { self.init(index: nil) }

    package init(
        index: ImageBlob? = nil,
        platforms: [ImagePlatform] = [],
        pushed: UInt64 = 0,
        isBuild: Bool = false,
        unusedSince: UInt64 = 0,
        origins: [String] = []
    ) {
        self.index = index
        self.platforms = platforms
        self.pushed = pushed
        self.isBuild = isBuild
        self.unusedSince = unusedSince
        self.origins = origins
    }
}

extension PushedImage {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension PushedImage: @unsafe Packed {
    package static var name: StaticString { "PushedImage" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Image__PushedImage>) {
        unsafe martlet__image__pushed_image__init(raw)
    }

    package init(unpacking raw: Martlet__Image__PushedImage) {
        self.init()
        index = unsafe ImageBlob?(unpacking: raw.index)
        platforms = unsafe Array(unpacking: raw.platforms, raw.n_platforms)
        pushed = unsafe raw.pushed
        isBuild = unsafe raw.is_build != 0
        unusedSince = unsafe raw.unused_since
        origins = unsafe Array(unpacking: raw.origins, raw.n_origins)
    }

    package func pack(into raw: inout Martlet__Image__PushedImage, _ arena: MessageArena) {
        unsafe raw.index = arena.copy(index)
        unsafe raw.n_platforms = platforms.count
        unsafe raw.platforms = arena.copy(platforms)
        unsafe raw.pushed = pushed
        unsafe raw.is_build = isBuild ? 1 : 0
        unsafe raw.unused_since = unusedSince
        unsafe raw.n_origins = origins.count
        unsafe raw.origins = arena.copy(origins)
    }
}

/// The blobs on a machine's disk. It is written only while the cluster has images.
package struct BlobInventory: WireMessage {
    /// As MachineRecord.listen.
    package var address: String
    /// Their SHA-256 digests, 32 bytes each. They are verified and synced.
    package var blobs: [UInt8]
    /// The IDs of the uploads that the machine has seen, if it has one of their blobs or a failure.
    /// It keeps their blobs for as long as they last.
    package var uploads: [String]
    /// Why it takes no more blobs at present; human-readable.
    package var failure: String
    /// The size of the blobs on the disk.
    package var storedBytes: UInt64

    package init() { self.init(address: "") }

    package init(
        address: String = "",
        blobs: [UInt8] = [],
        uploads: [String] = [],
        failure: String = "",
        storedBytes: UInt64 = 0
    ) {
        self.address = address
        self.blobs = blobs
        self.uploads = uploads
        self.failure = failure
        self.storedBytes = storedBytes
    }
}

extension BlobInventory {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension BlobInventory: @unsafe Packed {
    package static var name: StaticString { "BlobInventory" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Image__BlobInventory>) {
        unsafe martlet__image__blob_inventory__init(raw)
    }

    package init(unpacking raw: Martlet__Image__BlobInventory) {
        self.init()
        address = unsafe String(unpacking: raw.address)
        blobs = unsafe [UInt8](unpacking: raw.blobs)
        uploads = unsafe Array(unpacking: raw.uploads, raw.n_uploads)
        failure = unsafe String(unpacking: raw.failure)
        storedBytes = unsafe raw.stored_bytes
    }

    package func pack(into raw: inout Martlet__Image__BlobInventory, _ arena: MessageArena) {
        unsafe raw.address = arena.copy(address)
        unsafe raw.blobs = arena.copy(blobs)
        unsafe raw.n_uploads = uploads.count
        unsafe raw.uploads = arena.copy(uploads)
        unsafe raw.failure = arena.copy(failure)
        unsafe raw.stored_bytes = storedBytes
    }
}

/// One part of a blob's zstd stream. The parts are sent in order on one connection, from offset 0,
/// and a connection sends one blob at a time. The response to the last part means that the blob is
/// verified and synced. Errors: OVERLOADED until the machine has seen a record that names the blob;
/// NO_SPACE; INVALID_ARGUMENT for a wrong offset or content.
package struct ImageUploadRequest: WireMessage {
    package var sha256: [UInt8]
    package var offset: UInt64
    package var bytes: [UInt8]
    package var isLast: Bool

    package init() { self.init(sha256: []) }

    package init(
        sha256: [UInt8] = [], offset: UInt64 = 0, bytes: [UInt8] = [], isLast: Bool = false
    ) {
        self.sha256 = sha256
        self.offset = offset
        self.bytes = bytes
        self.isLast = isLast
    }
}

extension ImageUploadRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ImageUploadRequest: @unsafe Packed {
    package static var name: StaticString { "ImageUploadRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Image__ImageUploadRequest>) {
        unsafe martlet__image__image_upload_request__init(raw)
    }

    package init(unpacking raw: Martlet__Image__ImageUploadRequest) {
        self.init()
        sha256 = unsafe [UInt8](unpacking: raw.sha256)
        offset = unsafe raw.offset
        bytes = unsafe [UInt8](unpacking: raw.bytes)
        isLast = unsafe raw.is_last != 0
    }

    package func pack(into raw: inout Martlet__Image__ImageUploadRequest, _ arena: MessageArena) {
        unsafe raw.sha256 = arena.copy(sha256)
        unsafe raw.offset = offset
        unsafe raw.bytes = arena.copy(bytes)
        unsafe raw.is_last = isLast ? 1 : 0
    }
}

package struct ImageUploadResponse: WireMessage {

    package init() {}
}

extension ImageUploadResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ImageUploadResponse: @unsafe Packed {
    package static var name: StaticString { "ImageUploadResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Image__ImageUploadResponse>) {
        unsafe martlet__image__image_upload_response__init(raw)
    }

    package init(unpacking raw: Martlet__Image__ImageUploadResponse) {
        self.init()
    }

    package func pack(into raw: inout Martlet__Image__ImageUploadResponse, _ arena: MessageArena) {
    }
}

/// Reads up to 1 MiB of a blob's zstd stream, which may differ between machines. With TLS it needs
/// a
/// client certificate. Errors: KEY_NOT_FOUND.
package struct ImageFetchRequest: WireMessage {
    package var sha256: [UInt8]
    package var offset: UInt64
    /// Reads nothing: the caller has received a damaged copy, and the machine is to verify its own.
    package var verify: Bool

    package init() { self.init(sha256: []) }

    package init(sha256: [UInt8] = [], offset: UInt64 = 0, verify: Bool = false) {
        self.sha256 = sha256
        self.offset = offset
        self.verify = verify
    }
}

extension ImageFetchRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ImageFetchRequest: @unsafe Packed {
    package static var name: StaticString { "ImageFetchRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Image__ImageFetchRequest>) {
        unsafe martlet__image__image_fetch_request__init(raw)
    }

    package init(unpacking raw: Martlet__Image__ImageFetchRequest) {
        self.init()
        sha256 = unsafe [UInt8](unpacking: raw.sha256)
        offset = unsafe raw.offset
        verify = unsafe raw.verify != 0
    }

    package func pack(into raw: inout Martlet__Image__ImageFetchRequest, _ arena: MessageArena) {
        unsafe raw.sha256 = arena.copy(sha256)
        unsafe raw.offset = offset
        unsafe raw.verify = verify ? 1 : 0
    }
}

package struct ImageFetchResponse: WireMessage {
    package var bytes: [UInt8]
    package var isLast: Bool

    package init() { self.init(bytes: []) }

    package init(bytes: [UInt8] = [], isLast: Bool = false) {
        self.bytes = bytes
        self.isLast = isLast
    }
}

extension ImageFetchResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ImageFetchResponse: @unsafe Packed {
    package static var name: StaticString { "ImageFetchResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Image__ImageFetchResponse>) {
        unsafe martlet__image__image_fetch_response__init(raw)
    }

    package init(unpacking raw: Martlet__Image__ImageFetchResponse) {
        self.init()
        bytes = unsafe [UInt8](unpacking: raw.bytes)
        isLast = unsafe raw.is_last != 0
    }

    package func pack(into raw: inout Martlet__Image__ImageFetchResponse, _ arena: MessageArena) {
        unsafe raw.bytes = arena.copy(bytes)
        unsafe raw.is_last = isLast ? 1 : 0
    }
}
