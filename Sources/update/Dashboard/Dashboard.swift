/// What the dashboard shows and allows; see docs/reference/dashboard.md for its API.
///
/// - `DashboardView` answers the API's queries from a `ClusterView` and the timeline.
/// - `DashboardAction` and `ProjectAction` parse a request to change something.
/// - `SignInLimiter`, `SessionTable` and `RequestOrigin` decide which requests are refused.
/// - `VersionHistory` is the number of machines for each version over time.
///
/// Imports: `Timeline`, `Projects`, `IngressModel`, `OmahaServer`, `UpdateEngine`, `Volumes`, `UnitFiles`, `Wire`, `Base`. Never:
/// sockets, clocks, the store.
internal import Base

/// A request that is refused, with its HTTP status.
package struct Refusal: Error, Equatable, Sendable {
    package var status: Int
    package var message: String

    package init(_ status: Int, _ message: String) {
        self.status = status
        self.message = message
    }
}
