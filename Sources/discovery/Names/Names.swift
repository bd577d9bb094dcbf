/// Resolves the cluster's DNS names from the service catalog and from SkyDNS records.
///
/// - `NameResolver.resolve` maps a query and the catalog to an `Outcome`. The cluster's domain has
///   `NAME.service`, `TAG.NAME.service`, `_NAME._tcp.service` and `NAME.node`, each optionally
///   followed by a zone, `NAME.route` and `0A000001.addr`.
///   `NAME.NAMESPACE.svc.cluster.local` is the route of an imported Service. The SkyDNS domain has the records in `SkyTree`.
///   A container also has short names, and those that Docker gives the services of a project.
/// - `AnswerCache` keeps encoded local answers until their subject changes.
/// - `UpstreamCache` keeps upstream responses until their TTL expires.
/// - `UpstreamServers` orders the upstream servers by whether they respond.
///
/// Invariants:
/// - Only routable instances are returned; in address answers, only those of the lowest priority.
/// - A name that exists without the requested type, or has names below it (RFC 8020), gets NODATA,
///   not NXDOMAIN.
/// - Every cache has a limit in bytes.
///
/// Imports: `Catalog`, `DNS`, `Wire`, `Base`. Never: sockets, clocks, the store.
internal import Catalog
