/// An HTTP/1.1 server on the event loop.
///
/// `Server` accepts connections. Each `HTTPConnection` parses one request at a time with `RequestParser`
/// (llhttp, the parser of Node.js) and passes it to the handler as an `Exchange`, which the
/// handler answers now or later.
///
/// GNU libmicrohttpd is not used because of its cost: it took half the instructions of a key update
/// (it clears its memory for each request), three more system calls for each deferred response, and
/// 32 KiB for each waiting client.
///
/// Invariants:
/// - An exchange is answered once, in the turn of the request or a later one.
/// - A request with ambiguous framing is rejected, and its connection is closed.
/// - HTTP/2 and TLS are refused at once, and reported through `Server.onForeignProtocol`.
/// - A client that disconnects while waiting is reported through `Exchange.onDisconnect`.
/// - Connections, header size, body size, and the time to send a request or read a response are
///   bounded.
///
/// Imports: `CHTTP`, `EventLoop`, `Base`, the C library. Never: the meaning of a path.
internal import EventLoop
