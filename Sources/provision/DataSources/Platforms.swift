internal import Base
package import CloudConfig
internal import Daemon
internal import EventLoop
internal import Fetch
package import PlatformData

/// Requests to the platform.
extension DataSources {
    /// The user data and metadata of a platform. Nil if VMware has neither.
    package func fetch(_ platform: Platform) throws(Diagnostic) -> SourceData? {
        let client = HTTPClient(on: loop, .init(agent: "martlet", timeout: Limits.metadataTimeout))
        defer { client.close() }
        var service = MetadataService(baseURL: settings.baseURL) { (request) throws(Diagnostic) in
            try send(request, with: client)
        }
        switch platform {
        case .ec2: return try service.ec2()
        case .gce: return try service.gce()
        case .openstack: return try service.openStack()
        case .azure: return try service.azure(customData: azureCustomData)
        case .digitalocean: return try service.digitalOcean()
        case .hetzner: return try service.hetzner()
        case .vmware: return try SourceData.vmware(variable: guestInfo)
        }
    }

    /// Gives the first card a link-local address for as long as the requests take.
    func fetchFromLinkLocal(_ platform: Platform) throws(Diagnostic) -> SourceData? {
        guard let card = try cards().first else { return nil }
        let address = [card.linkLocalAddress, "dev", card.name]
        try Subprocess(["ip", "link", "set", "dev", card.name, "up"], on: loop).check(
            "start '\(card.name)'")
        try Subprocess(["ip", "address", "replace"] + address, on: loop)
            .check("add a link-local address to '\(card.name)'")
        defer { _ = Subprocess(["ip", "address", "delete"] + address, on: loop) }
        return try fetch(platform)
    }

    /// The network cards, in the order in which the kernel found them. A directory tree has none.
    package func cards() throws(Diagnostic) -> [NetworkCard] {
        guard root.isEmpty else { return [] }
        awaitDevices()
        let listing = Subprocess(["ip", "-json", "-details", "link"], on: loop)
        try listing.check("list the network cards")
        let links = (try? JSON(parsing: Array(listing.output.utf8)))?.items ?? []
        return links.compactMap { link in
            guard link["link_type"]?.text == "ether", link["linkinfo"]?["info_kind"] == nil,
                let name = link["ifname"]?.text,
                let address = (link["permaddr"] ?? link["address"])?.text
            else { return nil }
            return NetworkCard(name: name, macAddress: address)
        }
    }

    /// It uses no proxy and follows no redirect.
    private func send(_ request: MetadataService.Request, with client: HTTPClient)
        throws(Diagnostic) -> [UInt8]?
    {
        var message = HTTPClient.Request(
            url: request.url, body: request.body, authorization: nil,
            limit: CloudConfig::Limits.text)
        (message.method, message.headers) = (request.method, request.headers)
        return try retrying("cannot fetch '\(URLText.redacted(request.url))'") {
            var result: Result<HTTPClient.Response, HTTPClient.Failure>?
            client.send(message) { result = $0 }
            _ = loop.run(for: .seconds(60)) { result != nil }
            switch result {
            case .success(let response)?:
                switch request.verdict(on: response.status) {
                case .present: return .done(response.body)
                case .absent: return .done(nil)
                case .transient: return .again("HTTP status \(response.status)")
                case .failed: return .failed("HTTP status \(response.status)")
                }
            case .failure(.failed(let reason))?, .failure(.untrustedServer(let reason))?:
                return .again(reason)
            case .failure(.tooLarge)?: return .failed("the response is too large")
            case nil: return .failed("the response did not end")
            }
        }
    }

    /// The program exits with 1 for a variable that is not set. A Debian machine may lack it.
    private func guestInfo(_ name: String) throws(Diagnostic) -> String? {
        let run = Subprocess(["vmware-rpctool", "info-get \(name)"], on: loop)
        if run.status == 1 || run.exitCode == nil && !run.hasTimedOut { return nil }
        try run.check("read '\(name)'")
        return run.output
    }
}
