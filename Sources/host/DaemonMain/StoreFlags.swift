internal import ArgumentParser
package import Daemon
package import EventLoop

/// How a daemon reaches the store, and the machine's certificate.
package struct StoreFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Store endpoints, separated by commas: 'host:port' or 'unix:/path'. If neither this "
                + "nor a certificate is given, all are read from /etc/martlet/cluster.conf. "
                + "Default: unix:/run/martlet/store.sock.", valueName: "addresses"))
    var store: String?

    @Option(
        help: ArgumentHelp(
            "This machine's certificate (PEM), for TCP connections to the store and for the "
                + "daemon's own TLS port. It is reloaded when it changes.", valueName: "file"))
    var certFile: String?

    @Option(help: ArgumentHelp("Its key (owner root:martlet, mode 0640).", valueName: "file"))
    var keyFile: String?

    @Option(
        help: ArgumentHelp(
            "CA certificates (PEM) to verify the store and other machines.", valueName: "file"))
    var caFile: String?

    package init() {}

    /// These flags alone, whatever files this machine has.
    package func givenSettings() throws -> StoreSettings {
        try StoreSettings(store, certFile, keyFile, caFile)
    }

    /// These flags or, if none was given, the same keys of `clusterFile` if it exists.
    package func settings(clusterFile: String = StoreSettings.clusterFile) throws -> StoreSettings {
        let given = [store, certFile, keyFile, caFile]
        guard given.allSatisfy({ $0 == nil }), FileStamp(of: clusterFile) != nil else {
            return try givenSettings()
        }
        do {
            let file = try ConfigFile.load(clusterFile, keys: StoreSettings.keys)
            return try StoreSettings(
                file["store"]?.value, file["cert-file"]?.value, file["key-file"]?.value,
                file["ca-file"]?.value)
        } catch let error as ValidationError {
            throw ValidationError("\(clusterFile): \(error.message)")
        } catch {
            throw ValidationError("\(error)")
        }
    }
}

package struct StoreSettings: Equatable {
    package static let clusterFile = "\(ConfigArguments.folder)/cluster.conf"
    static let keys = ["store", "cert-file", "key-file", "ca-file"].map { ConfigFile.Key($0) }

    package var endpoints: [Address]
    /// Nil without TLS.
    package var certificates: TLSFiles?

    package init(endpoints: [Address], certificates: TLSFiles?) {
        self.endpoints = endpoints
        self.certificates = certificates
    }

    init(_ store: String?, _ certificate: String?, _ key: String?, _ authority: String?) throws {
        endpoints = try (store ?? "unix:/run/martlet/store.sock").split(separator: ",")
            .map { try Address(flag: String($0.drop { $0 == " " })) }
        guard (1...Limits.endpoints).contains(endpoints.count) else {
            throw ValidationError("--store needs 1 to \(Limits.endpoints) endpoints")
        }
        do throws(TLSFiles.Missing) {
            certificates = try TLSFiles(
                certificate: certificate, key: key, authority: authority, revoked: nil, prefix: "")
        } catch {
            throw ValidationError(error.description)
        }
    }
}
