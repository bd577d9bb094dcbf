package import Wire

/// The first call on a connection, which authenticates the client. Other calls wait for its
/// response.
package struct InitialCall: Equatable, Sendable {
    package var method: Method
    package var body: [UInt8]

    package init(_ method: Method, _ body: [UInt8]) {
        self.method = method
        self.body = body
    }
}
