/// An HTTP(S) GET client that runs libcurl on the event loop.
///
/// The entry point is `Fetcher.get`. libcurl is the standard client for HTTP and TLS. Its
/// sockets are in one epoll descriptor, so it needs no thread.
///
/// Invariants:
/// - Each request completes once, in a later loop iteration, within its timeout. The timeout
///   starts when the request gets one of the `Limits.connections` connections.
/// - libcurl is loaded by the first request, so a program that makes none does not pay for it.
///
/// Imports: `CCurl`, `EventLoop`, `Base`, the C library. Never: the meaning of a response.
package import Base
internal import CCurl
package import EventLoop
internal import Glibc

@safe package final class Fetcher {
    package struct Answer: Equatable, Sendable {
        package var status: Int
        /// The first `Limits.body` bytes.
        package var body: [UInt8]
    }

    /// Why there is none, for people.
    package struct Failure: Error, Equatable, Sendable {
        package var message: String

        package init(message: String) { self.message = message }
    }

    private let loop: Loop
    private let agent: String
    private let connections: Int
    private var multi: UnsafeMutableRawPointer?
    private var epoll: Int32 = -1
    private var readiness: Readiness?
    private var timer: Timer?
    private var isRunning = false
    private var active = 0
    /// Requests that wait for a connection, oldest first. libcurl's own queue would count the wait
    /// against their timeouts.
    private var waiting: ArraySlice<Transfer> = []

    package init(on loop: Loop, agent: String, connections: Int = Limits.connections) {
        self.connections = connections
        self.loop = loop
        self.agent = agent
        loop.onStop { [weak self] in self?.close() }
    }

    /// `url` names an address, not a name: nothing is looked up.
    package func get(
        _ url: String, limit: Instant.Span, then: @escaping (Result<Answer, Failure>) -> Void
    ) {
        waiting.append(Transfer(url, limit, then))
        startWaiting()
    }

    private func startWaiting() {
        while active < connections, let transfer = waiting.popFirst() {
            if start(transfer) {
                active += 1
                continue
            }
            let words = "cannot load libcurl, or out of memory; check that 'libcurl4' is installed"
            loop.nextTurn { transfer.end(.failure(Failure(message: words))) }
        }
        if waiting.isEmpty { waiting = [] }
    }

    private func start(_ transfer: Transfer) -> Bool {
        let context = unsafe Unmanaged.passUnretained(transfer)
        guard loadLibrary(),
            let easy = unsafe ccurl_get(
                transfer.url, agent, Int(transfer.limit.nanoseconds / 1_000_000),
                { bytes, size, count, transfer in
                    unsafe Unmanaged<Transfer>.fromOpaque(transfer!).takeUnretainedValue()
                        .take(UnsafeRawBufferPointer(start: bytes, count: size * count))
                    return size * count
                }, context.toOpaque())
        else { return false }
        guard unsafe ccurl_begin(multi, easy) != 0 else {
            unsafe ccurl_end(multi, easy)
            return false
        }
        unsafe _ = context.retain()
        return true
    }

    private func loadLibrary() -> Bool {
        if unsafe multi != nil { return true }
        epoll = epoll_create1(Int32(EPOLL_CLOEXEC))
        guard epoll >= 0 else { return false }
        unsafe multi = ccurl_open(
            epoll,
            { _, milliseconds, fetcher in
                unsafe Unmanaged<Fetcher>.fromOpaque(fetcher!).takeUnretainedValue()
                    .setTimer(milliseconds)
                return 0
            }, Unmanaged.passUnretained(self).toOpaque(), connections)
        guard unsafe multi != nil else {
            _ = Glibc.close(epoll)
            return false
        }
        timer = Timer(on: loop) { [weak self] _ in self?.run() }
        readiness = try? Readiness(on: loop, epoll, .readable) { [weak self] in self?.run() }
        return readiness != nil
    }

    /// Called by the library, which must not be called back from here.
    private func setTimer(_ milliseconds: Int) {
        guard milliseconds >= 0 else { return timer?.stop() ?? () }
        timer?.start(after: .milliseconds(UInt64(milliseconds)))
    }

    private func run() {
        guard let multi = unsafe multi, !isRunning else { return }
        isRunning = true
        unsafe ccurl_run(multi, epoll)
        var context: UnsafeMutableRawPointer?
        var code = CURLE_OK
        var status = 0
        // A callback may close the fetcher.
        while unsafe self.multi == multi,
            let easy = unsafe ccurl_next(multi, &context, &code, &status)
        {
            unsafe ccurl_end(multi, easy)
            active -= 1
            let errand = unsafe Unmanaged<Transfer>.fromOpaque(context!).takeRetainedValue()
            errand.end(
                code == CURLE_OK
                    ? .success(Answer(status: status, body: errand.body))
                    : .failure(Failure(message: Fetcher.message(code))))
        }
        isRunning = false
        startWaiting()
    }

    private static func message(_ code: CURLcode) -> String {
        switch code {
        case CURLE_COULDNT_CONNECT: "connection refused"
        case CURLE_OPERATION_TIMEDOUT: "timed out"
        case CURLE_GOT_NOTHING, CURLE_RECV_ERROR: "connection closed without a response"
        default: unsafe String(cString: ccurl_words(code))
        }
    }

    /// Abandons the requests in progress.
    package func close() {
        guard let multi = unsafe multi else { return }
        unsafe self.multi = nil
        active = 0
        waiting = []
        readiness?.close()
        timer?.close()
        unsafe ccurl_close(multi)
        _ = Glibc.close(epoll)
    }
}

private final class Transfer {
    let url: String
    let limit: Instant.Span
    private(set) var body: [UInt8] = []
    private let then: (Result<Fetcher.Answer, Fetcher.Failure>) -> Void

    init(
        _ url: String, _ limit: Instant.Span,
        _ then: @escaping (Result<Fetcher.Answer, Fetcher.Failure>) -> Void
    ) {
        self.url = url
        self.limit = limit
        self.then = then
    }

    func take(_ bytes: UnsafeRawBufferPointer) {
        unsafe body.append(contentsOf: bytes.prefix(Limits.body - body.count))
    }

    func end(_ outcome: Result<Fetcher.Answer, Fetcher.Failure>) { then(outcome) }
}
