internal import XML

/// One page of the response to ListObjectsV2.
package struct BucketListing: Equatable, Sendable {
    /// Where a page begins.
    package enum Cursor: Hashable, Sendable {
        case start
        case token(String)
        /// For a server that gives no token.
        case after(key: String)
    }

    /// Their names are whole keys. A page may have none, although more follow.
    package let objects: [StoredObject]
    /// Nil on the last page.
    package let next: Cursor?

    package init(_ body: [UInt8]) throws(StorageFailure) {
        let failure = StorageFailure("its response is not an S3 listing. Check the endpoint")
        guard let root = try? XMLElement(parsing: body), root.name == "ListBucketResult" else {
            throw failure
        }
        objects = try root.all("Contents").map {
            (entry) throws(StorageFailure) in
            guard let key = entry.text(of: "Key"),
                let size = entry.text(of: "Size").flatMap({ Int($0) }), size >= 0
            else { throw failure }
            return StoredObject(name: key, size: size)
        }
        if root.text(of: "IsTruncated") != "true" {
            next = nil
        } else if let token = root.text(of: "NextContinuationToken"), !token.isEmpty {
            next = .token(token)
        } else if let last = objects.last {
            next = .after(key: last.name)
        } else {
            throw failure
        }
    }
}

/// A response whose status is not 2xx.
package struct BucketRefusal: Equatable, Sendable {
    private let status: Int
    private let code: String?

    /// These come with a status below 500, and are about one attempt.
    private static let transientCodes = [
        "RequestTimeout", "IncompleteBody", "BadDigest", "XAmzContentSHA256Mismatch",
        "OperationAborted",
    ]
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
        "BadDigest": "the file was damaged in transit",
        "XAmzContentSHA256Mismatch": "the file was damaged in transit",
    ]

    /// An error's message may quote the request with its credentials, so only its code is used.
    package init(status: Int, body: [UInt8]) {
        self.status = status
        code = (try? XMLElement(parsing: body))?.text(of: "Code").flatMap {
            (1...64).contains($0.utf8.count) && $0.utf8.allSatisfy(\.isAlphanumeric) ? $0 : nil
        }
    }

    /// Whether the same request may succeed later. 501 means that the server lacks a feature.
    package var isTransient: Bool {
        status >= 500 && status != 501 || [408, 429].contains(status)
            || Self.transientCodes.contains(code ?? "")
    }

    /// A proxy or a wrong server gives no S3 error code.
    var isFromBucket: Bool { code != nil }

    package var isMissingObject: Bool { status == 404 && code != "NoSuchBucket" }

    package var failure: StorageFailure {
        let reason = code.flatMap { Self.reasons[$0] } ?? "the server refused the request"
        return StorageFailure("\(reason) (HTTP status \(status)\(code.map { ", \($0)" } ?? ""))")
    }
}
