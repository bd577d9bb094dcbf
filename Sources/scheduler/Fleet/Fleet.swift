/// The cluster's units and machines as the store has them, and fleet's HTTP API v1 in terms of it.
///
/// Picture the enquiry office of a railway that took over another one. Its clerks have one timetable
/// (`UnitBook`), and old customers ask in the words of the old company: the clerk finds the answer in the
/// timetable, and writes orders on the new forms.
///
/// - `UnitBook` holds wishes, machines, assignments and reports, noted key by key in any order.
/// - `FleetPlan` is what a request comes to: an answer, or a change and its answer.
/// - `FleetAnswer` is a status and JSON; `UnitOptions` are a unit's file as fleet sends it.
///
/// Followed where programs may rely on it: paths, fields, status codes, tokens of pages. Not followed: a list
/// whose length is a multiple of a page has no empty page at its end; a value of metadata may be a text, as
/// fleet's manual has it, or an object, as its program wanted; metadata of a machine that nobody knows is
/// refused in place of being kept for ever.
///
/// Imports: `UnitFiles`, `Wire`, `Base`. Never: `HTTP`, `Client`, clocks.
internal import Wire
