/// The requests that an ingress machine has had: their log, their counts, and the domains that fail.
///
/// haproxy sends a datagram for each request to the ingress daemon, which appends it to a file. The
/// machine's scheduler reads those files for `martlet ingress logs`, and the counts for its metrics.
/// The journal is not used: an entry there costs more than the request, and takes ten times the space.
///
/// - `ProxyLine` is what haproxy sends, and `RequestDirectory` says whose request that is.
/// - `RequestRecorder` turns those lines into the content of files and into `RequestTally`s.
/// - `RequestFile` names the files, and `RequestSpace` decides which are deleted.
/// - `LoggedRequest` is a line of a file, as it is shown. `RequestCause` puts an error into words.
/// - `TrafficMeter` sums the tallies, and its `FailureWatch`es decide which domains fail.
/// - `TrafficMetrics` is one machine's counts for Prometheus, and `TrafficReport` those of all machines.
///
/// Invariants:
/// - A file has the requests of one namespace, so a reader is confined by the files' names alone.
/// - No query and no header but `Host` leaves haproxy.
/// - No count is in the store. A machine writes there only which domains fail.
///
/// Imports: `ClusterModel`, `ServiceRegistration`, `Prometheus`, `Wire`, `Base`. Never: files, sockets,
/// clocks.
package enum AccessLog {
    /// Only the user of haproxy's workers and the ingress daemon can enter its folder.
    package static let socket = "/run/martlet-requests/proxy/log.sock"
    /// A `MachineTraffic`.
    package static let trafficFile = "/run/martlet-requests/traffic"
    /// It holds the `RequestFile`s.
    package static let folder = "/var/lib/martlet/requests"
}
