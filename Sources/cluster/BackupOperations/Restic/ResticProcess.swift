internal import Base
internal import ClusterModel
internal import EventLoop
internal import Glibc

/// A running restic, with calls that wait for its input and output. It is killed when this is dropped.
final class ResticProcess {
    private let settings: ResticSettings
    private let loop: Loop
    private var child: Child?
    private var exit: Child.Exit?
    private var (output, errors) = ([UInt8](), [UInt8]())
    private var openStreams = 2

    /// The standard input is a socket, and the echo stays unread in our end. If this process dies,
    /// restic therefore gets ECONNRESET, and does not save half an archive as a whole one. For the same
    /// reason, our end must stay open until restic has exited.
    private static let launcher = #"echo >&0; exec restic "$@""#
    /// The shell's exit code for a program that it does not find.
    private static let notFound: Int32 = 127

    init(_ words: [String], _ settings: ResticSettings, password: String, on loop: Loop) throws {
        (self.settings, self.loop) = (settings, loop)
        let program = Child.Program(
            "/bin/sh", ["-c", ResticProcess.launcher, "sh"] + settings.options + words,
            environment: settings.environment + ["RESTIC_PASSWORD=\(password)"], input: .piped,
            output: .piped, errors: .piped)
        child = try Child.start(on: loop, program) { [weak self] in self?.exit = $0 }
        collectOutput()
    }

    deinit {
        child?.kill(SIGKILL)
        for stream in [child?.input, child?.output, child?.errors] { stream?.close() }
    }

    private func collectOutput() {
        child?.output?.onRead = { [weak self] piece in
            guard let self else { return piece.count }
            output += piece.array
            if output.count >= Limits.resticBuffer { child?.output?.pauseReading() }
            return piece.count
        }
        child?.errors?.onRead = { [weak self] piece in
            if let self { errors = Array((errors + piece.array).suffix(Limits.resticErrors)) }
            return piece.count
        }
        for stream in [child?.output, child?.errors] {
            stream?.onEnd = { [weak self] _ in self?.openStreams -= 1 }
            stream?.resumeReading()
        }
    }

    private var hasEnded: Bool { exit != nil && openStreams == 0 }

    private func wait(_ span: Instant.Span, until isReady: () -> Bool) throws {
        guard loop.run(for: span, until: { hasEnded || isReady() }) else {
            throw BackupFailure("restic has not answered for \(span.wholeSeconds / 60) minutes")
        }
    }

    func write(_ bytes: [UInt8]) throws {
        child?.input?.send { $0 += bytes }
        try wait(Limits.resticStall) { child?.input?.buffered == 0 }
        if hasEnded { throw failure }
    }

    /// Returns no bytes once restic has succeeded.
    func read(within span: Instant.Span = Limits.resticStall) throws -> [UInt8] {
        try wait(span) { output.count >= Limits.resticBuffer }
        if hasEnded, exit != .status(0) { throw failure }
        if output.count >= Limits.resticBuffer { child?.output?.resumeReading() }
        return exchange(&output, with: [])
    }

    /// Ends the input after `last`, and returns all the output.
    func finish(after last: String = "") throws -> [UInt8] {
        child?.input?.send { $0 += last.utf8 }
        child?.input?.finish()
        var all: [UInt8] = []
        while case let bytes = try read(within: Limits.resticCommand), !bytes.isEmpty {
            all += bytes
        }
        return all
    }

    /// restic exits with 0 even if it could not delete a file.
    func checkRemovals() throws {
        if String(decoding: errors, as: UTF8.self).contains("unable to remove") { throw failure }
    }

    /// Kills restic and waits for it, since only then is its lock stale.
    func cancel() {
        child?.kill(SIGKILL)
        _ = loop.run(for: Limits.resticExit) { exit != nil }
    }

    private var failure: ResticFailure {
        switch exit {
        case .status(ResticProcess.notFound)?:
            ResticFailure(
                message:
                    "restic is not installed. Install 0.14 or newer, as with 'apt-get install restic'"
            )
        case .signal(let number)?: ResticFailure(message: "restic was ended by signal \(number)")
        case .status?, nil:
            ResticFailure(errors: String(decoding: errors, as: UTF8.self), settings)
        }
    }
}

struct ResticFailure: BackupError {
    enum Cause { case noRepository, wrongPassword, notDeleted, other }

    var message: String
    var cause = Cause.other
}

extension ResticFailure {
    /// The cause is read from the text, because restic has exit codes for it only since 0.17.
    init(errors: String, _ settings: ResticSettings) {
        let lines = errors.split(separator: "\n").filter { !$0.contains("retrying after") }.map {
            let report = try? JSON(parsing: Array($0.utf8))
            return settings.redacting((report?["error"] ?? report)?["message"]?.text ?? String($0))
        }
        let shown = lines.prefix(1) + lines.dropFirst().filter { $0.hasPrefix("Fatal: ") }.suffix(1)
        let text = shown.map { $0.trimmingPrefix("Fatal: ").prefix(Limits.resticLine) }
            .joined(separator: "; ")
        self.init(message: text.isEmpty ? "restic failed without a message" : "restic: \(text)")
        if errors.lowercased().contains("remove") { cause = .notDeleted }
        if errors.contains("Is there a repository at") { cause = .noRepository }
        if errors.contains("wrong password or no key found") { cause = .wrongPassword }
    }
}
