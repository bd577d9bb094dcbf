internal import Daemon
internal import Fetch

/// The objects under a prefix of an S3 bucket.
struct BucketStore: ObjectStore {
    /// Of no bytes.
    private static let emptySHA256 =
        "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

    private let location: BucketLocation
    private let client: SigningClient

    init(_ location: BucketLocation) {
        self.location = location
        var settings = SigningClient.Settings(
            service: "s3", region: location.region, keyID: location.keyID, secret: location.secret,
            timeout: Limits.timeout)
        settings.authorityPEM = location.authorityPEM.map { Array($0.utf8) }
        client = SigningClient(settings)
    }

    func list(prefix: String) throws(StorageFailure) -> [StoredObject] {
        var objects: [StoredObject] = []
        for _ in 0..<Limits.listingPages {
            let page = try page(location.listingURL(prefix: prefix, after: objects.last?.name))
            objects += page.objects
            if !page.isTruncated { return names(of: objects, with: prefix) }
        }
        throw StorageFailure("its listing has more than \(Limits.listingPages) pages")
    }

    private func page(_ url: String) throws(StorageFailure) -> BucketListing {
        var body: [UInt8] = []
        try send(.get, url) { bytes in
            body += bytes
            return body.count <= Limits.listingBytes
        }
        return try BucketListing(body)
    }

    /// Keys with a further slash are in a subdirectory, as it were.
    private func names(of objects: [StoredObject], with prefix: String) -> [StoredObject] {
        objects.filter { $0.name.hasPrefix(location.prefix + prefix) }
            .map { .init(name: String($0.name.dropFirst(location.prefix.count)), size: $0.size) }
            .filter { !$0.name.contains("/") }.sorted { $0.name < $1.name }
    }

    func get(_ name: String, receive: ([UInt8]) -> Bool) throws(StorageFailure) {
        try send(.get, location.url(of: name), receive: receive)
    }

    /// The signature covers the SHA-256, and the server refuses a body that has another.
    func put(_ name: String, _ file: FileDescriptor) throws(StorageFailure) {
        let digest = try withFiles { () throws(FileError) in try FileDigest(file) }
        guard digest.size <= Limits.uploadBytes else {
            throw StorageFailure("the file is larger than \(Limits.uploadBytes >> 30) GiB")
        }
        try send(
            .put(file: file.raw, size: digest.size), location.url(of: name), sha256: digest.sha256)
    }

    func delete(_ name: String) throws(StorageFailure) { try send(.delete, location.url(of: name)) }

    private func send(
        _ method: SigningClient.Method, _ url: String, sha256: String = emptySHA256,
        receive: ([UInt8]) -> Bool = { _ in true }
    ) throws(StorageFailure) {
        let headers =
            ["x-amz-content-sha256: \(sha256)"]
            + (location.sessionToken.map { ["x-amz-security-token: \($0)"] } ?? [])
        do throws(SigningClient.Failure) {
            try client.send(method, url, headers: headers, receive: receive)
        } catch {
            switch error {
            case .stopped: throw StorageFailure("the transfer was stopped")
            case .refused(let status, let body): throw StorageFailure(status: status, body: body)
            case .failed(let reason): throw StorageFailure("the request failed: \(reason)")
            }
        }
    }
}
