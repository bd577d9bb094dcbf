/// Files made from a text with gaps and from what the cluster knows.
///
/// Picture a form letter. Its text stands ready, with marks where names and numbers belong; whoever
/// fills it in looks them up in the address book (`Facts`) and never guesses: a name that is not there
/// stops the letter, and the old one stays on the board.
///
/// - `Template`: the language that users of confd know, `{{getv "/key"}}`, read once and filled in often.
/// - `Facts`: keys and services as they were at one moment.
/// - `Difference`: what would change in a file, line by line.
/// - `Pace`: when to fill in again, when much changes at once or something went wrong.
///
/// Invariants:
/// - The same template and facts make the same bytes.
/// - All that is wrong names its file and line, and nothing is ever filled in half.
/// - Work and output are bounded, whatever a template says.
///
/// Imports: `Catalog`, `Wire`, `Base`. Never: files, clocks, processes, the store.
internal import Catalog
