package import Base

/// A directory, or a prefix in a bucket with the credentials for it.
package enum StorageLocation: Equatable, Sendable, CustomStringConvertible {
    case directory(String)
    case bucket(BucketLocation)

    /// `address` is an absolute path or `s3://BUCKET[/PREFIX]`. `variable` looks up the `AWS_`
    /// variables. A failure never repeats what was given, because that may hold a credential.
    package init(_ address: String, variable: (String) -> String?) throws(StorageFailure) {
        guard address.utf8.count <= Limits.settingBytes,
            !address.unicodeScalars.contains(where: TerminalText.isControl)
        else { throw StorageFailure("it is too long, or has a control character") }
        if address.utf8.starts(with: BucketLocation.scheme.utf8) {
            self = .bucket(try BucketLocation(address, variable: variable))
            return
        }
        guard address.utf8.first == UInt8(ascii: "/") else {
            throw StorageFailure("expected an absolute path or s3://BUCKET[/PREFIX]")
        }
        let parts = address.utf8.split(separator: UInt8(ascii: "/"))
            .map { String(decoding: $0, as: UTF8.self) }.filter { $0 != "." }
        guard !parts.contains("..") else { throw StorageFailure("the path must not contain '..'") }
        self = .directory("/" + parts.joined(separator: "/"))
    }

    /// The address, which holds no credential.
    package var description: String {
        switch self {
        case .directory(let path): path
        case .bucket(let bucket): bucket.address
        }
    }

    package func open() -> any ObjectStore {
        switch self {
        case .directory(let path): DirectoryStore(path)
        case .bucket(let location): BucketStore(location)
        }
    }

    /// It includes the credentials.
    package var json: JSON {
        var members = [JSON.Member("address", .string(description))]
        if case .bucket(let bucket) = self {
            members += bucket.variables.map { JSON.Member($0.name, .string($0.value)) }
            if let pem = bucket.authorityPEM { members.append(.init("ca", .string(pem))) }
        }
        return .object(members)
    }

    package init(_ json: JSON) throws(StorageFailure) {
        try self.init(json["address"]?.text ?? "") { json[$0]?.text }
        guard case .bucket(var bucket) = self else { return }
        bucket.authorityPEM = json["ca"]?.text
        self = .bucket(bucket)
    }
}
