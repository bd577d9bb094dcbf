/// An HTTP(S) GET client that runs libcurl on the event loop.
///
/// The entry point is `Fetcher.get`. libcurl is the standard client for HTTP and TLS. Its
/// sockets are in one epoll descriptor, so it needs no thread.
///
/// Invariants:
/// - Each request completes once, in a later loop iteration, within its timeout.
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
    private var multi: UnsafeMutableRawPointer?
    private var epoll: Int32 = -1
    private var readiness: Readiness?
    private var timer: Timer?
    private var isRunning = false

    package init(on loop: Loop, agent: String) {
        self.loop = loop
        self.agent = agent
        loop.onStop { [weak self] in self?.close() }
    }

    /// `url` names an address, not a name: nothing is looked up.
    package func get(
        _ url: String, limit: Instant.Span, then: @escaping (Result<Answer, Failure>) -> Void
    ) {
        let errand = Transfer(then)
        let context = unsafe Unmanaged.passRetained(errand).toOpaque()
        guard loadLibrary(),
            let easy = unsafe ccurl_get(
                url, agent, Int(limit.nanoseconds / 1_000_000),
                { bytes, size, count, errand in
                    unsafe Unmanaged<Transfer>.fromOpaque(errand!).takeUnretainedValue()
                        .take(UnsafeRawBufferPointer(start: bytes, count: size * count))
                    return size * count
                }, context)
        else {
            unsafe Unmanaged<Transfer>.fromOpaque(context).release()
            let words = "cannot load libcurl, or out of memory; check that 'libcurl4' is installed"
            return loop.nextTurn { then(.failure(Failure(message: words))) }
        }
        unsafe _ = ccurl_begin(multi, easy)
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
            }, Unmanaged.passUnretained(self).toOpaque(), Limits.connections)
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
        while let easy = unsafe ccurl_next(multi, &context, &code, &status) {
            unsafe ccurl_end(multi, easy)
            let errand = unsafe Unmanaged<Transfer>.fromOpaque(context!).takeRetainedValue()
            errand.end(
                code == CURLE_OK
                    ? .success(Answer(status: status, body: errand.body))
                    : .failure(Failure(message: Fetcher.message(code))))
        }
        isRunning = false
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
        readiness?.close()
        timer?.close()
        unsafe ccurl_close(multi)
        _ = Glibc.close(epoll)
    }
}

private final class Transfer {
    private(set) var body: [UInt8] = []
    private let then: (Result<Fetcher.Answer, Fetcher.Failure>) -> Void

    init(_ then: @escaping (Result<Fetcher.Answer, Fetcher.Failure>) -> Void) { self.then = then }

    func take(_ bytes: UnsafeRawBufferPointer) {
        unsafe body.append(contentsOf: bytes.prefix(Limits.body - body.count))
    }

    func end(_ outcome: Result<Fetcher.Answer, Fetcher.Failure>) { then(outcome) }
}
