/// HTTP/1.1 for programs of this machine, on our loop.
///
/// Picture a hotel's switchboard: an operator on each line (`Line`) hears one request after the other,
/// and holds the line until there is an answer. What was said is understood by an interpreter who was
/// hired, not trained here (`Reader`: llhttp, the parser of Node.js). Our people only hear what a caller
/// wants (`Exchange`), and say what to tell him, now or later.
///
/// Why not a whole server from elsewhere: GNU libmicrohttpd was here first. It took half of the
/// instructions of a change of a key (it clears its memory for each request), three system calls more
/// wherever an answer takes longer than a moment, and 32 KiB for everybody who waits.
///
/// Invariants:
/// - An exchange is answered once, in the turn of the request or in any later one.
/// - Where a request ends is never a matter of opinion: what is ambiguous is refused, and the line closed.
/// - Who waits and leaves is noticed: `Exchange.onLeft`.
/// - Everything is bounded: connections, head, body, and how long a caller may take to ask or to read.
///
/// Imports: `CHTTP`, `EventLoop`, `Base`. Never: what a path means.
internal import EventLoop
