package import Base
package import EventLoop
package import TLS

/// Reloads certificates when their files change or on SIGHUP, and warns before they expire. If the
/// new files are invalid, the previous certificate stays in use.
package final class PaperWatch {
    /// How often the files are checked for changes.
    package static let lookEvery = Instant.Span.seconds(5)
    /// From this many days before expiry, a warning is logged daily.
    private static let warningDays: Int64 = 30
    private static let day: Int64 = 86_400

    private struct Entry {
        let files: PaperFiles
        let use: PaperFiles.Use
        let keyring: Keyring
        /// The files' metadata at the last load, successful or not.
        var marks: [FileMark?]
        /// When the last expiry warning was logged.
        var told: Int64?
    }

    private let log: Log
    private var entries: [Entry] = []
    private var timer: Timer?
    private var signals: Signals?
    /// Called after a successful reload.
    package var onRenewed: () -> Void = {}

    package init(_ log: Log) { self.log = log }

    /// Loads the files and adds them to those that are watched.
    package func add(
        _ files: PaperFiles, _ use: PaperFiles.Use
    ) throws(PaperFiles.Fault) -> Keyring {
        let marks = files.paths.map { FileMark(of: $0) }
        let keyring = Keyring(try files.load(use, at: Loop.wallClock))
        var entry = Entry(files: files, use: use, keyring: keyring, marks: marks)
        warnOfEnd(&entry)
        entries.append(entry)
        return keyring
    }

    /// Starts polling the files and handling SIGHUP.
    package func watch(on loop: Loop) throws(LoopFailure) {
        let signals = try Signals(on: loop, 1) { [weak self] in self?.reload() }
        signals.unreference()
        self.signals = signals
        guard !entries.isEmpty else { return }
        let timer = Timer(on: loop) { [weak self] _ in self?.look() }
        timer.unreference()
        timer.start(every: PaperWatch.lookEvery)
        self.timer = timer
    }

    private func reload() {
        if entries.isEmpty { log.notice("no certificates to reload") }
        for index in entries.indices { renew(&entries[index]) }
    }

    private func look() {
        for index in entries.indices {
            let marks = entries[index].files.paths.map { FileMark(of: $0) }
            if marks != entries[index].marks { renew(&entries[index]) }
            warnOfEnd(&entries[index])
        }
    }

    private func renew(_ entry: inout Entry) {
        entry.marks = entry.files.paths.map { FileMark(of: $0) }
        do throws(PaperFiles.Fault) {
            entry.keyring.context = try entry.files.load(entry.use, at: Loop.wallClock)
            entry.told = nil
            let end = entry.keyring.context.papers.map { Day.text($0.certificate.notAfter) } ?? ""
            onRenewed()
            log.notice("reloaded certificate '\(entry.files.certificate)', valid until \(end)")
        } catch {
            log.error("\(error.description); keeping the previous certificate")
        }
    }

    private func warnOfEnd(_ entry: inout Entry) {
        guard let own = entry.keyring.context.papers?.certificate else { return }
        let now = Int64(Loop.wallClock.nanoseconds / 1_000_000_000)
        let days = (own.notAfter - now) / PaperWatch.day
        guard days < PaperWatch.warningDays, now - (entry.told ?? 0) >= PaperWatch.day else {
            return
        }
        entry.told = now
        let when = own.notAfter <= now ? "expired on" : "expires on"
        log.warning(
            "certificate '\(entry.files.certificate)' \(when) \(Day.text(own.notAfter)); renew it "
                + "with 'martlet cert' (the file is reloaded automatically)")
    }
}
