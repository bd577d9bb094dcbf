/// What the dashboard shows and allows; see docs/dashboard.md for its API.
///
/// - `ClusterView` is a copy of the cluster's state. Its extensions answer the API's queries.
/// - `DashboardAction` turns a request into a command line of `martlet`.
/// - `SignInLimiter`, `SessionTable` and `RequestOrigin` decide which requests are refused.
/// - `VersionHistory` is the number of machines for each version over time.
///
/// Imports: `Timeline`, `OmahaServer`, `UpdateEngine`, `Volumes`, `UnitFiles`, `Wire`, `Base`. Never:
/// sockets, clocks, the store.
package import Base

/// A request that is refused, with its HTTP status.
package struct Refusal: Error, Equatable, Sendable {
    package var status: Int
    package var message: String

    package init(_ status: Int, _ message: String) {
        self.status = status
        self.message = message
    }
}

extension JSON {
    package init(_ members: KeyValuePairs<String, JSON>) {
        self = .object(members.map { Member($0.key, $0.value) })
    }

    package static func count(_ number: some BinaryInteger) -> JSON {
        .integer(Int64(clamping: number))
    }

    static func strings(_ texts: some Sequence<String>) -> JSON { .array(texts.map(JSON.string)) }
}
