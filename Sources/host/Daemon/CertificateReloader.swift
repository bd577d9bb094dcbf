package import Base
package import EventLoop
package import TLS

/// Reloads certificates when their files change or on SIGHUP, and warns before they expire. If the
/// new files are invalid, the previous certificate stays in use.
package final class CertificateReloader {
    /// How often the files are checked for changes.
    package static let pollInterval = Instant.Span.seconds(5)
    /// From this many days before expiry, a warning is logged daily.
    private static let warningDays: Int64 = 30
    private static let day: Int64 = 86_400

    private struct Entry {
        let files: TLSFiles
        let use: TLSFiles.Use
        let keyring: Keyring
        /// The files' metadata at the last load, successful or not.
        var stamps: [FileStamp?]
        /// When the last expiry warning was logged.
        var lastWarning: Int64?
        /// When an expired revocation list was last logged.
        var lastListError: Int64?
    }

    private let log: Log
    private var entries: [Entry] = []
    private var timer: Timer?
    private var signals: Signals?

    package init(_ log: Log) { self.log = log }

    /// Loads the files and adds them to those that are watched.
    package func add(
        _ files: TLSFiles, _ use: TLSFiles.Use
    ) throws(TLSFiles.Fault) -> Keyring {
        let marks = files.paths.map { FileStamp(of: $0) }
        let keyring = Keyring(try files.load(use, at: Loop.wallClock))
        var entry = Entry(files: files, use: use, keyring: keyring, stamps: marks)
        warnOfExpiry(&entry)
        keyring.refresh = { [weak self, index = entries.count] in self?.refresh(index) }
        entries.append(entry)
        return keyring
    }

    /// Starts polling the files and handling SIGHUP.
    package func watch(on loop: Loop) throws(LoopFailure) {
        let signals = try Signals(on: loop, 1) { [weak self] in self?.reload() }
        signals.unreference()
        self.signals = signals
        guard !entries.isEmpty else { return }
        let timer = Timer(on: loop) { [weak self] _ in self?.poll() }
        timer.unreference()
        timer.start(every: CertificateReloader.pollInterval)
        self.timer = timer
    }

    private func reload() {
        if entries.isEmpty { log.notice("no certificates to reload") }
        for index in entries.indices { renew(&entries[index]) }
    }

    private func poll() {
        for index in entries.indices {
            refresh(index)
            warnOfExpiry(&entries[index])
        }
    }

    private func refresh(_ index: Int) {
        let marks = entries[index].files.paths.map { FileStamp(of: $0) }
        if marks != entries[index].stamps { renew(&entries[index]) }
    }

    private func renew(_ entry: inout Entry) {
        entry.stamps = entry.files.paths.map { FileStamp(of: $0) }
        do throws(TLSFiles.Fault) {
            entry.keyring.context = try entry.files.load(entry.use, at: Loop.wallClock)
            (entry.lastWarning, entry.lastListError) = (nil, nil)
            let end =
                entry.keyring.context.certifiedKey.map { Day.text($0.certificate.notAfter) } ?? ""
            log.notice("reloaded certificate '\(entry.files.certificate)', valid until \(end)")
        } catch {
            log.error("\(error.description); keeping the previous certificate")
        }
    }

    private func reportExpiredList(_ entry: inout Entry, at now: Int64) {
        guard let path = entry.files.revoked,
            let end = entry.keyring.context.revoked.compactMap(\.nextUpdate).min(), end <= now,
            now - (entry.lastListError ?? 0) >= CertificateReloader.day
        else { return }
        entry.lastListError = now
        log.error(
            "revocation list '\(path)' expired on \(Day.text(end)), so no certificate of its CA is "
                + "accepted; install a current list (the file is reloaded automatically)")
    }

    private func warnOfExpiry(_ entry: inout Entry) {
        guard let own = entry.keyring.context.certifiedKey?.certificate else { return }
        let now = Int64(Loop.wallClock.nanoseconds / 1_000_000_000)
        reportExpiredList(&entry, at: now)
        let days = (own.notAfter - now) / CertificateReloader.day
        guard days < CertificateReloader.warningDays,
            now - (entry.lastWarning ?? 0) >= CertificateReloader.day
        else {
            return
        }
        entry.lastWarning = now
        let when = own.notAfter <= now ? "expired on" : "expires on"
        let outlastsCA = entry.keyring.context.authorities.allSatisfy {
            $0.notAfter <= own.notAfter
        }
        let advice =
            outlastsCA
            ? "its CA ends too, so replace that with 'martlet cluster rotate-ca'"
            : "renew it with 'martlet cert' (the file is reloaded automatically)"
        log.warning(
            "certificate '\(entry.files.certificate)' \(when) \(Day.text(own.notAfter)); \(advice)")
    }
}
