/// The logs of services, which stay in the journals of the machines that wrote them.
///
/// - `LogSource` says which units are meant, whether or not they still exist.
/// - `LogFilter` turns what a journal has into the entries that a ticket asks for, and `LinePattern`
///   is its search.
/// - `JournalRecord` says which program wrote an entry, and `LineJoiner` joins lines that were split.
/// - `EntryDecoder` reads a machine's answer, and `LogMerge` orders those of all machines by time.
/// - `LogRetention` gives each `LogOwner` its own space on a machine.
/// - `RequestFilter` and `RequestTail` make entries of the ingress's access log, which is no journal.
/// - `LogLine` is an entry with its machine, and how it is shown.
///
/// Invariants:
/// - The lines of one machine keep their order, also if its clock was set back.
/// - No text of a container reaches a terminal or a page with a control character in it.
///
/// Imports: `AccessLog`, `ClusterModel`, `ServiceRegistration`, `CPCRE2`, `UnitFiles`, `Wire`, `Base`.
/// Never: the journal, sockets, clocks.
package import UnitFiles

/// The units whose logs one ticket opens.
package enum LogSource: Hashable, Sendable {
    /// A template stands for its instances.
    case unit(UnitName)
    /// `services` are values of `UnitName.prefix`. Without any, it is the whole namespace.
    case namespace(String, services: [String])

    package func includes(_ unit: String) -> Bool {
        guard let name = try? UnitName(unit), name.description == unit else { return false }
        switch self {
        case .unit(let own): return name == own || name.template == own
        case .namespace(let namespace, let services):
            return name.namespace == namespace[...]
                && (services.isEmpty || services.contains(String(name.prefix)))
        }
    }
}
