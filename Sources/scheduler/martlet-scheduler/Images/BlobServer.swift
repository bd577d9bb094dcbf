import Base
import ImageCatalog
import RPC
import Wire

/// Answers IMAGE_UPLOAD and IMAGE_FETCH.
final class BlobServer {
    private struct Upload {
        let number: Int
        let blob: BlobID
        var offset: UInt64 = 0
    }

    private let store: BlobStore
    private let layerGuard: LayerGuard?
    /// The blob that each connection was last allowed to read.
    private var admitted: [ObjectIdentifier: BlobID] = [:]
    private var uploads: [ObjectIdentifier: Upload] = [:]

    /// Connections that upload at once.
    private static let limit = 16

    /// `layerGuard` is nil without TLS, where nobody has a name.
    init(_ store: BlobStore, layerGuard: LayerGuard?) {
        self.store = store
        self.layerGuard = layerGuard
    }

    /// It needs no ticket: the store has authorized the record that names the blob.
    func upload(_ part: ImageUploadRequest, _ connection: Connection, _ call: UInt32) {
        let refuse = { (code: ErrorCode, reason: String) in
            _ = connection.fail(call, .imageUpload, WireError(code: code, message: reason))
        }
        let id = ObjectIdentifier(connection)
        if part.offset == 0, let reason = begin(part.sha256, connection) {
            return refuse(.overloaded, reason)
        }
        guard let upload = uploads[id], upload.blob == part.sha256, upload.offset == part.offset
        else { return refuse(.invalidArgument, "the part does not continue an upload") }
        uploads[id]?.offset += UInt64(part.bytes.count)
        if part.isLast { uploads[id] = nil }
        store.files.append(upload.number, part.bytes, isLast: part.isLast) { [weak self] result in
            guard case .failure(let error) = result else {
                if part.isLast { self?.store.received(upload.blob, result) }
                connection.send(.response, stream: call, method: .imageUpload) { _ in }
                return
            }
            if self?.uploads[id]?.number == upload.number { self?.uploads[id] = nil }
            guard case .disk = error else { return refuse(.invalidArgument, error.reason) }
            self?.store.received(upload.blob, result)
            refuse(.noSpace, error.reason)
        }
    }

    /// Returns why the upload cannot begin.
    private func begin(_ blob: BlobID, _ connection: Connection) -> String? {
        hangUp(connection)
        guard let size = store.keeper.limit(of: blob) else { return "no image has this blob" }
        guard uploads.count < BlobServer.limit else {
            return "too many uploads (limit: \(BlobServer.limit))"
        }
        let number = store.files.begin(blob, limit: size, to: .stream(store.files.path(of: blob)))
        uploads[ObjectIdentifier(connection)] = Upload(number: number, blob: blob)
        return nil
    }

    func hangUp(_ connection: Connection) {
        admitted[ObjectIdentifier(connection)] = nil
        guard let upload = uploads.removeValue(forKey: ObjectIdentifier(connection)) else { return }
        store.files.abandon(upload.number)
    }

    func fetch(_ request: ImageFetchRequest, _ connection: Connection, _ call: UInt32) {
        let id = ObjectIdentifier(connection)
        let deny = { (reason: String) in
            let error = WireError(code: .notPermitted, message: "permission denied: \(reason)")
            _ = connection.fail(call, .imageFetch, error)
        }
        guard let layerGuard else { return send(request, connection, call) }
        guard case .certificate(let name) = connection.peer else {
            return deny("images need a client certificate")
        }
        guard admitted[id] != request.sha256, !request.verify,
            let access = LayerAccess(to: request.sha256, store.keeper.records)
        else { return send(request, connection, call) }
        layerGuard.admits(name, access) { [weak self] isAdmitted in
            guard isAdmitted else {
                return deny("a layer goes only to root, and to the machines whose units need it")
            }
            guard !connection.isClosed else { return }
            self?.admitted[id] = request.sha256
            self?.send(request, connection, call)
        }
    }

    private func send(_ request: ImageFetchRequest, _ connection: Connection, _ call: UInt32) {
        let refuse = { (code: ErrorCode, reason: String) in
            _ = connection.fail(call, .imageFetch, WireError(code: code, message: reason))
        }
        let answer = { (bytes: [UInt8]) in
            _ = connection.send(.response, stream: call, method: .imageFetch) {
                ImageFetchResponse(bytes: bytes, isLast: bytes.count < BlobDisk.part).encode(
                    into: &$0)
            }
        }
        guard store.keeper.held[request.sha256] != nil else {
            return refuse(.keyNotFound, "the machine does not have this blob")
        }
        guard !request.verify else {
            store.verify(request.sha256)
            return answer([])
        }
        store.files.read(request.sha256, at: request.offset) { [store] result in
            switch result {
            case .success(let bytes): answer(bytes)
            case .failure(let error):
                if error == .damaged { store.verify(request.sha256) }
                refuse(.keyNotFound, error.reason)
            }
        }
    }
}
