/// One page of the response to ListObjectsV2.
package struct BucketListing: Equatable, Sendable {
    /// Their names are whole keys.
    package let objects: [StoredObject]
    package let isTruncated: Bool

    package init(_ body: [UInt8]) throws(StorageFailure) {
        let failure = StorageFailure("its response is not an S3 listing. Check the endpoint")
        guard let root = XMLElement(parsing: body), root.name == "ListBucketResult" else {
            throw failure
        }
        objects = try root.children.filter { $0.name == "Contents" }.map {
            (entry) throws(StorageFailure) in
            guard let key = entry["Key"], let size = entry["Size"].flatMap({ Int($0) }), size >= 0
            else { throw failure }
            return StoredObject(name: key, size: size)
        }
        isTruncated = root["IsTruncated"] == "true"
        guard !isTruncated || !objects.isEmpty else { throw failure }
    }
}

extension StorageFailure {
    private static let reasons = [
        "InvalidAccessKeyId": "the server does not know the access key",
        "SignatureDoesNotMatch": "the secret access key is wrong",
        "AccessDenied": "the credentials are wrong, or may not list, read, write and delete there",
        "ExpiredToken": "the credentials have expired",
        "NoSuchBucket": "the bucket does not exist",
        "NoSuchKey": "there is no such file",
        "AuthorizationHeaderMalformed": "the bucket is in another region",
        "PermanentRedirect": "the bucket is in another region",
        "RequestTimeTooSkewed": "this machine's clock differs too much from the server's",
        "XAmzContentSHA256Mismatch": "the file was damaged in transit",
    ]

    /// An error's message may quote the request with its credentials, so only its code is used.
    package init(status: Int, body: [UInt8]) {
        let code = XMLElement(parsing: body)?["Code"].flatMap {
            (1...64).contains($0.utf8.count) && $0.utf8.allSatisfy(\.isAlphanumeric) ? $0 : nil
        }
        let reason = code.flatMap { Self.reasons[$0] } ?? "the server refused the request"
        self.init("\(reason) (HTTP status \(status)\(code.map { ", \($0)" } ?? ""))")
    }
}
