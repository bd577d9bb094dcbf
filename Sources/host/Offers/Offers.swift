/// The services registered on one machine: their `[X-Service]` sections, health and draining.
///
/// - `ServiceSections` parses unit files into `ServiceRegistration`s, by the table in
///   `ServiceOption`. An invalid section disables only its own service.
/// - `LocalServices` combines unit states, probe results (`HealthState`) and drain requests, and
///   reports which catalog records changed. It never starts or stops a unit.
/// - `LegacyRecordFormat` converts instances to and from registrator and SkyDNS keys.
///
/// Invariants:
/// - A record's ID consists of service, machine, unit and port, so it is stable across restarts.
/// - A unit that is down has no records, whatever its checks report.
/// - Time and randomness are arguments.
///
/// Imports: `UnitFiles`, `Wire`, `Base`. Never: sockets, files, systemd, the store.
internal import Wire
