package import TLS

extension Issuer {
    /// `now` is in seconds since 1970.
    package static func makeClusterCA(at now: Int64) -> Issuer {
        makeCA(named: "Martlet", .ofClusterCA(from: now))
    }
}

extension Issuer.Validity {
    package static func ofClusterCA(from now: Int64) -> Self {
        Self(from: now - Limits.clockSkew, to: now + Limits.authorityLifetime)
    }
}
