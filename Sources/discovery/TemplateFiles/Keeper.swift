internal import Base
package import Client
package import Daemon
internal import EventLoop
internal import Templates

/// Keeps one file as its order and the cluster want it.
///
/// It reads and writes small files on the loop, and belongs into a process that has little else to do.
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
    /// What was said last, so that it is said once.
    private var trouble: String?

    private struct Failure: Error { var message: String }

    package init(_ client: Client, _ order: Order, _ log: Log) {
        self.client = client
        self.order = order
        self.log = log
        placement = Placement(order)
        timer = Timer(on: client.loop) { [weak self] _ in self?.look() }
        changed()
    }

    /// Whatever was begun is given up; what was not told is told by the next keeper.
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
        if failure == nil, trouble != nil { log.notice("'\(order.target)' is in order again") }
        trouble = failure
        pace.ended(isWell: failure == nil, at: client.loop.now)
        arm()
    }

    // MARK: One file

    private func make() throws(Failure) {
        let template = try readTemplate()
        guard let gathering, followsServices || !template.asksForServices else {
            gather(template)
            return ended()
        }
        guard gathering.isWhole else { return ended() }
        let bytes: [UInt8]
        do throws(TemplateFault) {
            bytes = try template.filled(with: gathering.facts)
        } catch {
            throw Failure(message: "\(error); '\(order.target)' stays as it is")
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
        do throws(OrderFault) {
            return try order.readTemplate()
        } catch {
            throw Failure(message: "\(error.message); '\(order.target)' stays as it is")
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
        // A template that asks for nothing is ready as it is.
        if gathering?.isWhole == true { changed() }
    }

    private func doubt(_ why: String?) {
        if let why {
            log.warning("'\(order.target)' stays as it is until the store is back: \(why)")
        } else {
            log.notice("'\(order.target)' follows the store again")
        }
    }

    private func placing(_ body: () throws(Placement.Fault) -> Void) throws(Failure) {
        do throws(Placement.Fault) {
            try body()
        } catch {
            placement.dropDraft()
            throw Failure(message: "\(order.file): \(error.message); the file stays as it is")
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
                "\(order.file): the new '\(order.target)' was not found good by '\(check)': \(why); the "
                    + "old one stays")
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
        log.info("'\(order.target)' is new")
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
                "\(order.file): '\(order.target)' is new, but '\(reload)' failed: \(why); it is tried "
                    + "again")
        }
    }
}
