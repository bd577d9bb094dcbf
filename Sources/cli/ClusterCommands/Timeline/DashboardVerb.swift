package import ArgumentParser
internal import Base
internal import Client
internal import ClusterQueries
package import CommandBase
internal import Daemon
internal import EventLoop
internal import Glibc
internal import ReleaseBundle
internal import TLS
internal import Timeline
internal import Wire

package struct DashboardVerb: Verb {
    package static let examples = [
        Example("Open the dashboard in a browser", "martlet dashboard"),
        Example("Sign in through an SSH tunnel", "martlet dashboard --url http://127.0.0.1:2389"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "dashboard", "Open the web dashboard, signed in.",
            more: """
                Prints a link that signs in once, within two minutes, and opens it with xdg-open. It \
                needs the store role 'root'; other users sign in on the page with their password. If \
                no martlet-update-server of the cluster can be reached from here, one is run on this \
                machine's loopback until the command is interrupted.
                """)
    }
    @Option(help: "The dashboard's address. Default: that of a running martlet-update-server.")
    package var url: String?
    @Flag(help: "Only print the link.") package var noBrowser = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    private static let ticketSeconds: Int64 = 120

    package func perform(_ session: CommandContext) throws(CommandError) {
        let ticket = try createTicket(session)
        if let known = url == nil ? try announced(session) : url {
            return open(known, ticket, session)
        }
        var hasExited = false
        let server = try startServer(session) { hasExited = true }
        let interrupt = Interrupt(session)
        defer {
            interrupt.close()
            if !hasExited { server.kill(SIGTERM) }
            _ = session.loop.run(for: CommandBase.Limits.timeout) { hasExited }
        }
        var address: String?
        while address == nil,
            !session.loop.run(for: .milliseconds(100), until: { hasExited || interrupt.came })
        {
            address = try announced(session)
        }
        if let address {
            open(address, ticket, session)
            session.note("serving the dashboard until you press Ctrl-C")
            while !session.loop.run(for: .seconds(3_600), until: { hasExited || interrupt.came }) {}
        }
        guard interrupt.came else { throw .failed("martlet-update-server has exited") }
    }

    private func createTicket(_ session: CommandContext) throws(CommandError) -> String {
        let status: AuthStatusResponse = try session.call("ask who calls") {
            $0.accessStatus(session.retryPolicy, then: $1)
        }
        let lease: LeaseGrantResponse = try session.call("create a lease") {
            $0.grant(
                LeaseGrantRequest(ttl: DashboardVerb.ticketSeconds), session.retryPolicy, then: $1)
        }
        let ticket = SHA256.of(TLS::Secret.random(count: 32))
        let request = PutRequest(
            key: DashboardKeys.tickets + Array(SHA256.of(Array(ticket.utf8)).utf8),
            value: Array(session.requester(status).utf8), lease: lease.id)
        let _: PutResponse = try session.call("create a sign-in link") {
            $0.put(request, session.retryPolicy, then: $1)
        }
        return ticket
    }

    /// A dashboard on this machine, or else one with TLS.
    private func announced(_ session: CommandContext) throws(CommandError) -> String? {
        var (local, remote): (String?, String?)
        try session.scan(DashboardKeys.servers, "find the dashboard") { pair in
            let url = String(decoding: pair.value, as: UTF8.self)
            if pair.key == DashboardKeys.servers + Array(ThisMachine.name.utf8) { local = url }
            if url.hasPrefix("https://") { remote = url }
        }
        return local ?? remote
    }

    private func startServer(_ session: CommandContext, onExit: @escaping () -> Void)
        throws(CommandError) -> Child
    {
        guard session.usedCredentials == nil, try session.tlsFiles()?.areFiles != false else {
            throw .failed("no dashboard is running. Start martlet-update-server, and use --url")
        }
        let files = try session.tlsFiles().map {
            [
                "--ca-file=\($0.caCertificate)", "--cert-file=\($0.certificate ?? "")",
                "--key-file=\($0.key ?? "")",
            ]
        }
        let arguments = [
            "--config=/dev/null", "--listen=none", "--metrics-address=none", "--log-level=warning",
            "--packages=\(session.variable("HOME") ?? "/tmp")/.cache/martlet/releases",
            "--store=" + (try session.hosts()).map(\.description).joined(separator: ","),
        ]
        let program = ProcessFacts.programDirectory + "martlet-update-server"
        do throws(LoopFailure) {
            return try Child.start(
                on: session.loop, .init(program, arguments + (files ?? []))
            ) { _ in onExit() }
        } catch {
            throw .failed("cannot run martlet-update-server: \(error)")
        }
    }

    /// The ticket is in the fragment, which browsers do not send.
    private func open(_ address: String, _ ticket: String, _ session: CommandContext) {
        let link = "\(address.hasSuffix("/") ? address : address + "/")#ticket=\(ticket)"
        session.print(Rendering.object([("url", .string(link))]), or: link.printable)
        session.terminal.flush()
        guard !noBrowser, link.hasPrefix("http"),
            session.variable("DISPLAY") ?? session.variable("WAYLAND_DISPLAY") != nil
        else { return }
        var opener = Child.Program("xdg-open", [link], output: .nothing, errors: .nothing)
        opener.leads = true
        if (try? Child.start(on: session.loop, opener, onExit: { _ in })) == nil {
            session.note("cannot run xdg-open; open the link in a browser")
        }
    }
}
