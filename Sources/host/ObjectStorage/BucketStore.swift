internal import Base
internal import Daemon
internal import EventLoop
internal import Fetch
internal import Glibc

/// The objects under a prefix of an S3 bucket.
final class BucketStore: ObjectStore {
    /// Of no bytes.
    private static let emptySHA256 =
        "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

    private let location: BucketLocation
    private let client: TransferClient
    private var retries = BucketRetries(
        generator: SeededGenerator(seed: Loop.seed(), name: "bucket"))

    init(_ location: BucketLocation) {
        self.location = location
        client = TransferClient(
            timeout: Limits.timeout, authorityPEM: location.authorityPEM.map { Array($0.utf8) })
    }

    func list(prefix: String) throws(StorageFailure) -> [StoredObject] {
        var objects: [StoredObject] = []
        var (cursor, seen) = (BucketListing.Cursor.start, Set<BucketListing.Cursor>())
        while seen.insert(cursor).inserted, seen.count <= Limits.listingPages {
            let page = try page(location.listingURL(prefix: prefix, from: cursor))
            objects += page.objects
            guard let next = page.next else { return names(of: objects, with: prefix) }
            cursor = next
        }
        throw StorageFailure("its listing does not end")
    }

    private func page(_ url: String) throws(StorageFailure) -> BucketListing {
        var body: [UInt8] = []
        try repeating { () throws(StorageFailure) in
            body = []
            return try send(.get, url) { bytes in
                body += bytes
                return body.count <= Limits.listingBytes
            }
        }
        return try BucketListing(body)
    }

    /// Keys with a further slash are in a subdirectory, as it were.
    private func names(of objects: [StoredObject], with prefix: String) -> [StoredObject] {
        objects.filter { $0.name.hasPrefix(location.prefix + prefix) }
            .map { .init(name: String($0.name.dropFirst(location.prefix.count)), size: $0.size) }
            .filter { !$0.name.contains("/") }.sorted { $0.name < $1.name }
    }

    /// A later attempt skips the bytes that `receive` has had.
    func get(_ name: String, receive: ([UInt8]) -> Bool) throws(StorageFailure) {
        var delivered = 0
        try repeating { () throws(StorageFailure) in
            var position = 0
            return try send(.get, location.url(of: name)) { bytes in
                position += bytes.count
                guard position > delivered else { return true }
                retries.served()
                defer { delivered = position }
                return receive(Array(bytes.suffix(position - delivered)))
            }
        }
    }

    /// The signature covers the SHA-256, and the server refuses a body that has another. A bucket with
    /// Object Lock also requires the MD5.
    func put(_ name: String, _ file: FileDescriptor) throws(StorageFailure) {
        let digest = try withFiles { () throws(FileError) in try FileDigest(file) }
        guard digest.size <= Limits.uploadBytes else {
            throw StorageFailure("the file is larger than \(Limits.uploadBytes >> 30) GiB")
        }
        let md5 = try withFiles { () throws(FileError) in try FileDigest(file, .md5) }
        try repeating { () throws(StorageFailure) in
            try withFiles { () throws(FileError) in try file.rewind() }
            return try send(
                .put(file: file.raw, size: digest.size), location.url(of: name),
                sha256: Hex.text(digest.bytes),
                md5: Base64.encode(md5.bytes))
        }
    }

    func delete(_ name: String) throws(StorageFailure) {
        try repeating { () throws(StorageFailure) in try send(.delete, location.url(of: name)) }
    }

    private enum Attempt {
        case succeeded
        case transient(StorageFailure)
    }

    private func repeating(_ attempt: () throws(StorageFailure) -> Attempt) throws(StorageFailure) {
        retries.beginRequest()
        while case .transient(let failure) = try attempt() {
            guard let pause = retries.failed(at: Loop.clock) else { throw failure }
            usleep(UInt32(clamping: pause.nanoseconds / 1_000))
        }
        retries.served()
    }

    /// Throws a failure that another attempt would have too.
    private func send(
        _ method: TransferClient.Method, _ url: String, sha256: String = emptySHA256,
        md5: String? = nil, receive: ([UInt8]) -> Bool = { _ in true }
    ) throws(StorageFailure) -> Attempt {
        let headers = BucketRequest(method: method.name, url: url, sha256: sha256, md5: md5)
            .headers(for: location, at: Loop.wallClock)
        do throws(TransferClient.Failure) {
            try client.send(method, url, headers: headers, receive: receive)
            return .succeeded
        } catch {
            switch error {
            case .stopped: throw StorageFailure("the transfer was stopped")
            case .failed(let reason):
                return .transient(StorageFailure("the request failed: \(reason)"))
            case .refused(let status, let body):
                let refusal = BucketRefusal(status: status, body: body)
                if case .delete = method, refusal.isMissingObject { return .succeeded }
                guard refusal.isTransient else { throw refusal.failure }
                if refusal.isFromBucket { retries.served() }
                return .transient(refusal.failure)
            }
        }
    }
}
