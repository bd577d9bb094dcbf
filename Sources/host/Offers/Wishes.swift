package import Wire

extension SystemKeys {
    /// What people ask of a machine's discovery; see proto/catalog.proto.
    package static let wishes = key("wishes/")
}
