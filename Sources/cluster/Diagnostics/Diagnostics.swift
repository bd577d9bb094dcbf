/// The support bundle: what goes into it, and what never does.
///
/// `MachineCollector` gathers one machine's part, for the scheduler's port or for the CLI on that
/// machine. `StoreRecords` reads the store, `MachineSurvey` asks all machines, and `SupportBundle`
/// turns the parts into a `TarArchive`.
///
/// Invariants:
/// - Only listed things are collected: the logs of Martlet's daemons, the fields of
///   `ClusterSummary`, and the values that `VisibleSettings` names.
/// - Every text also passes a `Redactor`: on its machine one that knows the secrets there, and in
///   the CLI one that knows those in the store.
/// - What is missing is listed with the reason. A failure never ends the collection.
///
/// Imports: `ClusterModel`, `Timeline`, `UnitFiles`, `Client`, `Daemon`, `EventLoop`, `TLS`, `YAML`,
/// `ImageFormat`, `Wire`, `Base`. Never: a write to the store.
package import Base

package enum Limits {
    /// The default time for a machine's part, and the most that a client may ask for.
    package static let machineTime = Instant.Span.seconds(30)
    package static let longestMachineTime = Instant.Span.seconds(600)
    /// Added to that for the connection and the response.
    static let transferTime = Instant.Span.seconds(10)
    /// Machines that are asked at the same time.
    static let parallelMachines = 64
    /// The newest entries of one log, and their bytes.
    static let logEntries = 2_000
    static let logBytes = 240 << 10
    /// The files of one machine; they fit into a frame.
    static let machineBytes = 1_792 << 10
    /// The files of a bundle; later ones are left out.
    static let bundleBytes = 256 << 20
    /// A file that is read for its settings or its secrets.
    static let fileBytes = 4 << 20
    /// Shorter values are not searched for: they occur everywhere by chance.
    static let shortestSecret = 4
    /// Shorter values are redacted only as whole words.
    static let shortestPart = 8
    /// So much of the start of a longer value is redacted without the rest, which may be cut off.
    static let telltalePrefix = 16
}
