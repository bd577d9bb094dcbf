/// Load balancing: chooses the instance of a service that gets the next connection.
///
/// - `Frontend`: a route's local address and options, parsed from text.
/// - `LabelRoute`: a route that a service requests with its Route label.
/// - `Balancer`: the backends with their connection counts and recent failures, and the choice.
/// - `RouteFailures`: the services to which most connections fail.
/// - `ProxyHeader`: the PROXY protocol header, which passes the client's address to an instance.
/// - `KernelRoute`: a route that nftables can forward without the proxy.
///
/// Invariants:
/// - Time is an argument. The same history gives the same choices.
/// - A backend that failed is avoided for a while but never excluded: if all failed, all are tried.
/// - The lowest priority with a usable backend gets all connections. Within it the zone counts, if
///   enabled, and then the policy with the weights.
/// - Adding or removing a backend never moves an established connection.
///
/// Imports: `Wire`, `Base`. Never: sockets, clocks, the catalog.
internal import Base
internal import Wire
