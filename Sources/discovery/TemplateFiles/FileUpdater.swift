internal import Base
package import Client
package import Daemon
package import EventLoop
internal import Templates

/// Keeps one file up to date: renders its template, checks the result, replaces the file and runs
/// the reload command.
///
/// It does blocking file IO on the loop, so it belongs in a process with little other work.
package final class FileUpdater {
    package let resource: TemplateResource
    private let client: Client
    private let log: Log
    private let targetFile: TargetFile
    private var schedule = RenderSchedule()
    private var timer: Timer?
    private let lookups: Worker<Void>
    /// Renders again, because the names and files that a template looks up cannot be watched.
    private var lookupTimer: Timer?
    private var isClosed = false
    private var source: TemplateDataSource?
    private var followsServices = false
    private var runningCommand: Subprocess.Run?
    /// The last error logged, to avoid repeating it.
    private var lastError: String?

    private struct Failure: Error { var message: String }

    /// - Parameter lookups: the thread on which names are resolved.
    package init(_ client: Client, _ order: TemplateResource, lookups: Worker<Void>, _ log: Log) {
        self.lookups = lookups
        self.client = client
        self.resource = order
        self.log = log
        targetFile = TargetFile(order)
        timer = Timer(on: client.loop) { [weak self] _ in self?.renderIfDue() }
        lookupTimer = Timer(on: client.loop) { [weak self] _ in self?.changed() }
        changed()
    }

    /// Cancels work in progress. A pending reload is run by the next updater of this file.
    package func close() {
        isClosed = true
        timer?.close()
        lookupTimer?.close()
        source?.cancel()
        runningCommand?.cancel()
        targetFile.removeTemporary()
    }

    private func changed() {
        schedule.changed(at: client.loop.now)
        arm()
    }

    private func arm() {
        if let next = schedule.next { timer?.start(at: next) }
    }

    private func renderIfDue() {
        guard schedule.isDue(at: client.loop.now) else { return arm() }
        attempt(render)
    }

    private func attempt(_ step: () throws(Failure) -> Void) {
        do throws(Failure) {
            try step()
        } catch {
            ended(error.message)
        }
    }

    private func ended(_ failure: String? = nil) {
        runningCommand = nil
        if let failure, failure != lastError { log.warning(TerminalText.escape(failure)) }
        if failure == nil, lastError != nil {
            log.notice("'\(resource.target)' is up to date again")
        }
        lastError = failure
        schedule.ended(succeeded: failure == nil, at: client.loop.now)
        arm()
    }

    // MARK: Rendering

    private func render() throws(Failure) {
        let template = try readTemplate()
        guard let loaded = source, followsServices || !template.asksForServices else {
            watchData(template)
            return ended()
        }
        guard loaded.isLoaded else { return ended() }
        try evaluate(template, loaded.snapshot())
    }

    private func evaluate(_ template: Template, _ data: TemplateData) throws(Failure) {
        let outcome: Template.Outcome
        do throws(TemplateFault) {
            outcome = try template.evaluate(with: data)
        } catch {
            throw Failure(message: "\(error); '\(resource.target)' is unchanged")
        }
        switch outcome {
        case .rendered(let bytes): try install(bytes)
        case .needs(let queries): lookUp(queries, template, data)
        }
    }

    private func lookUp(_ queries: [HostData.Query], _ template: Template, _ data: TemplateData) {
        lookups.perform { _ in
            HostReader.answers(to: queries)
        } then: { [weak self] answers in
            guard let self, !isClosed else { return }
            lookupTimer?.start(after: Limits.lookupInterval)
            var data = data
            data.host.answers.merge(answers) { $1 }
            attempt { () throws(Failure) in try self.evaluate(template, data) }
        }
    }

    private func install(_ bytes: [UInt8]) throws(Failure) {
        let command: String?
        do throws(TemplateResourceError) {
            command = try resource.checkCommand(for: targetFile.temporaryPath)
        } catch {
            throw Failure(message: error.message)
        }
        try withTargetFile { () throws(TargetFile.Fault) in
            guard try !targetFile.isUpToDate(bytes) else {
                return resource.reload != nil && targetFile.isReloadPending ? reload() : ended()
            }
            try targetFile.prepare(bytes)
            check(command)
        }
    }

    private func readTemplate() throws(Failure) -> Template {
        do {
            return try resource.readTemplate()
        } catch {
            throw Failure(message: "\(error.message); '\(resource.target)' is unchanged")
        }
    }

    private func watchData(_ template: Template) {
        source?.cancel()
        followsServices = template.asksForServices
        source = TemplateDataSource(client, resource, services: followsServices) { [weak self] in
            self?.changed()
        } onStatus: { [weak self] old, new in
            self?.report(new, after: old)
        }
        // A template without data sources can be rendered at once.
        if source?.isLoaded == true { changed() }
    }

    private func report(_ status: TemplateDataSource.Status, after old: TemplateDataSource.Status) {
        let target = "'\(resource.target)'"
        if case .unavailable = old {
            log.notice("the store is available; resuming updates of \(target)")
        } else if status == .current {
            log.notice("all data of \(target) can be read now")
        }
        switch status {
        case .current: break
        case .unavailable(let why):
            log.warning("not updating \(target) until the store is available: \(why)")
        case .denied(let why): log.warning(TerminalText.escape("not updating \(target): \(why)"))
        case .partlyDenied(let why):
            log.notice(TerminalText.escape("\(target) does not follow all of its data: \(why)"))
        }
    }

    private func withTargetFile(_ body: () throws(TargetFile.Fault) -> Void) throws(Failure) {
        do {
            try body()
        } catch {
            targetFile.removeTemporary()
            throw Failure(message: "\(resource.file): \(error.message); the file is unchanged")
        }
    }

    // MARK: Commands

    /// `then` receives nil on success, and otherwise the reason for the failure.
    private func run(shell command: String, then: @escaping (String?) -> Void) {
        var program = Child.Program("/bin/sh", ["-c", command])
        program.leads = true
        let timeout = resource.timeout
        runningCommand = Subprocess.start(
            program, timeout: timeout, gracePeriod: Limits.killAfter, on: client.loop,
            then: { then(Self.failure(of: $0, timeout)) })
    }

    private static func failure(of done: Subprocess, _ timeout: Instant.Span) -> String? {
        switch done.exit {
        case .status(0)?: nil
        case .status(let code)?: "exited with code \(code)"
        case .signal(let number)?: "killed by signal \(number)"
        case nil where done.hasTimedOut: "timed out after \(timeout.nanoseconds / 1_000_000) ms"
        case nil: done.errors
        }
    }

    private func check(_ command: String?) {
        guard let check = resource.check, let command else { return replace() }
        run(shell: command) { [weak self] why in
            guard let self else { return }
            guard let why else { return replace() }
            targetFile.removeTemporary()
            ended(
                "\(resource.file): check command '\(check)' rejected the new '\(resource.target)': "
                    + "\(why); keeping the old file")
        }
    }

    private func replace() {
        do throws(Failure) {
            try withTargetFile { () throws(TargetFile.Fault) in
                if resource.reload != nil { try targetFile.markReloadPending() }
                try targetFile.replace()
            }
        } catch {
            return ended(error.message)
        }
        log.info("updated '\(resource.target)'")
        reload()
    }

    private func reload() {
        guard let reload = resource.reload else { return ended() }
        run(shell: reload) { [weak self] why in
            guard let self else { return }
            guard let why else {
                targetFile.clearReloadPending()
                return ended()
            }
            ended(
                "\(resource.file): updated '\(resource.target)', but reload command '\(reload)' "
                    + "failed: \(why); retrying")
        }
    }
}
