package import TLS

extension Issuer {
    /// `now` is in seconds since 1970.
    package static func makeClusterCA(at now: Int64) -> Issuer {
        makeCA(
            named: "Martlet",
            Validity(from: now - Limits.clockSkew, to: now + Limits.authorityLifetime))
    }
}
