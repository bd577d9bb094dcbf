/// What anonymous requests may do: the values of `--anonymous`.
package enum AnonymousAccess: String, CaseIterable {
    case nothing = "none"
    case readOnly = "read-only"
    /// Keys, leases, locks and elections.
    case readWrite = "read-write"
    /// Also members, users and maintenance.
    case full
    /// Everything until authentication is enabled, then what the role `guest` permits.
    case etcd
}
