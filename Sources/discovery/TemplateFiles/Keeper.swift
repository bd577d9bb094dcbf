internal import Base
package import Client
package import Daemon
internal import EventLoop
internal import Templates

/// Keeps one file up to date: renders its template, checks the result, replaces the file and runs
/// the reload command.
///
/// It does blocking file IO on the loop, so it belongs in a process with little other work.
package final class Keeper {
    package let order: Order
    private let client: Client
    private let log: Log
    private let placement: Placement
    private var pace = Pace()
    private var timer: Timer?
    private var gathering: Gathering?
    private var followsServices = false
    private var deed: Deed?
    /// The last error logged, to avoid repeating it.
    private var trouble: String?

    private struct Failure: Error { var message: String }
    private typealias FileError = Placement.Fault

    package init(_ client: Client, _ order: Order, _ log: Log) {
        self.client = client
        self.order = order
        self.log = log
        placement = Placement(order)
        timer = Timer(on: client.loop) { [weak self] _ in self?.look() }
        changed()
    }

    /// Cancels work in progress. A pending reload is run by the next updater of this file.
    package func close() {
        timer?.close()
        gathering?.cancel()
        deed?.cancel()
        placement.dropDraft()
    }

    private func changed() {
        pace.changed(at: client.loop.now)
        arm()
    }

    private func arm() {
        if let next = pace.next { timer?.start(at: next) }
    }

    private func look() {
        guard pace.isDue(at: client.loop.now) else { return arm() }
        do throws(Failure) {
            try make()
        } catch {
            ended(error.message)
        }
    }

    private func ended(_ failure: String? = nil) {
        deed = nil
        if let failure, failure != trouble { log.warning(failure) }
        if failure == nil, trouble != nil { log.notice("'\(order.target)' is up to date again") }
        trouble = failure
        pace.ended(isWell: failure == nil, at: client.loop.now)
        arm()
    }

    // MARK: Rendering

    private func make() throws(Failure) {
        let template = try readTemplate()
        guard let loaded = gathering, followsServices || !template.asksForServices else {
            gather(template)
            return ended()
        }
        guard loaded.isWhole else { return ended() }
        let bytes: [UInt8]
        do throws(TemplateFault) {
            bytes = try template.filled(with: loaded.facts)
        } catch {
            throw Failure(message: "\(error); '\(order.target)' is unchanged")
        }
        try placing { () throws(Placement.Fault) in
            guard try !placement.holds(bytes) else {
                return order.reload != nil && placement.isUntold ? reload() : ended()
            }
            try placement.prepare(bytes)
            check()
        }
    }

    private func readTemplate() throws(Failure) -> Template {
        do {
            return try order.readTemplate()
        } catch {
            throw Failure(message: "\(error.message); '\(order.target)' is unchanged")
        }
    }

    private func gather(_ template: Template) {
        gathering?.cancel()
        followsServices = template.asksForServices
        gathering = Gathering(client, order, services: followsServices) { [weak self] in
            self?.changed()
        } onDoubt: { [weak self] why in
            self?.doubt(why)
        }
        // A template without data sources can be rendered at once.
        if gathering?.isWhole == true { changed() }
    }

    private func doubt(_ why: String?) {
        if let why {
            log.warning("not updating '\(order.target)' until the store is available: \(why)")
        } else {
            log.notice("the store is available; resuming updates of '\(order.target)'")
        }
    }

    private func placing(_ body: () throws(FileError) -> Void) throws(Failure) {
        do {
            try body()
        } catch {
            placement.dropDraft()
            throw Failure(message: "\(order.file): \(error.message); the file is unchanged")
        }
    }

    // MARK: Commands

    private func check() {
        guard let check = order.check else { return replace() }
        let command = check.replacing("{{.src}}", with: placement.draft)
        deed = Deed(on: client.loop, command, timeout: order.timeout) { [weak self] why in
            guard let self else { return }
            guard let why else { return replace() }
            placement.dropDraft()
            ended(
                "\(order.file): check command '\(check)' rejected the new '\(order.target)': "
                    + "\(why); keeping the old file")
        }
    }

    private func replace() {
        do throws(Failure) {
            try placing { () throws(Placement.Fault) in
                if order.reload != nil { try placement.tellLater() }
                try placement.replace()
            }
        } catch {
            return ended(error.message)
        }
        log.info("updated '\(order.target)'")
        reload()
    }

    private func reload() {
        guard let reload = order.reload else { return ended() }
        deed = Deed(on: client.loop, reload, timeout: order.timeout) { [weak self] why in
            guard let self else { return }
            guard let why else {
                placement.told()
                return ended()
            }
            ended(
                "\(order.file): updated '\(order.target)', but reload command '\(reload)' "
                    + "failed: \(why); retrying")
        }
    }
}
