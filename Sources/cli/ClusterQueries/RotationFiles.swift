package import CommandBase
package import Join
package import Wire

/// The files that the directory of `martlet cluster init` has from the start of a rotation to its end.
///
/// Until the end, member.yaml has only the old CA. If all members are lost meanwhile, these files give
/// the blank ones the new CA, whose certificates the operator and the workers may already have.
package struct RotationFiles {
    /// The path of the new CA's key.
    package let key: String
    private let record: String

    package init(in directory: String) {
        (key, record) = ("\(directory)/pki/next.key", "\(directory)/pki/rotation.json")
    }

    package func save(_ authorities: Authorities) throws(CommandError) {
        try Descriptor.replace(record, authorities.encoded, mode: 0o600)
    }

    /// Nil unless a rotation has begun to use its CA, and has not finished.
    package func load() throws(CommandError) -> (Authorities, JoinNewCaRequest)? {
        guard Descriptor.exists(record), Descriptor.exists(key) else { return nil }
        guard let authorities = Authorities(decoding: try Descriptor.readText(path: record)) else {
            throw .failed("'\(record)' is damaged, or a newer release has written it")
        }
        let pem = try Descriptor.readText(path: key)
        return (authorities, JoinNewCaRequest(key: pem, authorities: authorities.encoded))
    }

    package func remove() {
        Descriptor.remove(record)
        Descriptor.remove(key)
    }
}
