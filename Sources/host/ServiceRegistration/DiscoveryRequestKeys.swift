package import Wire

extension SystemKeys {
    /// Manual registrations and drain requests, by machine; see proto/catalog.proto.
    package static let discoveryRequests = key("wishes/")
}
