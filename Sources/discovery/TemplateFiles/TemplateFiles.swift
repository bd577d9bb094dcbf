/// Files of this machine that are kept as templates and the cluster want them.
///
/// Picture the man who keeps the notices in a station. He has an order for each board: which form to fill
/// in, where the facts come from, who proofreads, whom to tell. He writes the new notice at his desk, has
/// it read, and only then changes it for the old one, in one movement; a traveller never sees half a
/// notice, or an empty board.
///
/// - `Order`: one file of the configuration.
/// - `Gathering`: the facts for an order, kept up as the store has them.
/// - `Keeper`: one file, from facts to the program that was told.
/// - `Placement`: how bytes come into the place of a file, all or nothing.
///
/// Invariants:
/// - Whatever fails, the file that was there stays, and it is said once what is wrong, and where.
/// - Nothing is written before all facts were heard, and nothing that is the same already.
/// - That a program is still to be told outlives us: a mark beside the file says it.
///
/// Imports: `Templates`, `Catalog`, `Client`, `Daemon`, `EventLoop`, `Wire`, `Base`, the C library.
/// Never: what a template means, HTTP.
internal import Templates
