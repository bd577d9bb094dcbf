/// Who of a service's instances gets the next caller.
///
/// Picture the head waiter of a restaurant with several rooms. He knows how many sit in each, shows
/// newcomers to one by the house's rule, and for a while sends nobody to a room whose door was just
/// found locked. A guest who sits is never asked to move because a room was opened or closed.
///
/// - `Frontend`: where a service is reached on this machine, and on which terms; read from words.
/// - `Balancer`: the choice, as a value: who is there, who is busy, who failed lately.
/// - `ProxyHeader`: tells an instance who the caller is.
/// - `Shortcut`, `Ruleset`: routes that the kernel follows by itself, and how it is told of them.
///
/// Invariants:
/// - Time is handed in. Equal histories give equal choices.
/// - Whoever failed is the last choice for a while, but never out: when all have failed, all are tried.
/// - Of the priorities, the lowest with somebody usable takes all; then the zone counts, if it is to;
///   then the policy, and in it the weights.
///
/// Imports: `Wire`, `Base`. Never: sockets, clocks, the catalog.
internal import Base
internal import Wire
