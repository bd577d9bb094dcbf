/// fleet's HTTP API v1, on top of a `ClusterView`.
///
/// - `FleetPlan` is the result of a request: a response, or a write followed by a response.
/// - `UnitSubmission` validates a unit file before it is stored, for this API and for the CLI.
/// - `FleetResponse` is a status and a body; `FleetUnitOptions` converts between unit files and fleet's
///   option lists.
///
/// Paths, fields, status codes and page tokens match fleet. The differences:
/// - A list that exactly fills its last page is not followed by an empty page.
/// - A page of units with large files ends early.
/// - A metadata value may be a string, as fleet documented, or an object, as fleet required.
/// - Metadata for an unknown machine is rejected; fleet stored it forever.
///
/// Imports: `ClusterModel`, `Plans`, `Prometheus`, `ServiceRegistration`, `UnitFiles`, `Wire`,
/// `Base`. Never: `HTTP`, `Client`, clocks.
internal import Wire
