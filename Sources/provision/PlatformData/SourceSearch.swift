package import CloudConfig

/// A place that may have user data, metadata or network settings.
package enum Source: Hashable, Sendable {
    case file
    case url(String)
    case credential
    case firmware
    /// NoCloud's directory or URL; nil for the default directory.
    case seed(String?)
    /// A drive with the label `cidata` or `config-2`.
    case drive
    /// An optional platform is retried only briefly.
    case platform(Platform, isOptional: Bool)
    /// The platform's service, asked from a link-local address.
    case linkLocal(Platform)
}

/// Decides which sources are asked, in which order, and which of them wins.
package struct SourceSearch {
    private let settings: SourceSettings
    private let read: (Source) throws(Diagnostic) -> SourceData?

    /// `read` returns nil for a source that the machine does not have.
    package init(
        _ settings: SourceSettings, read: @escaping (Source) throws(Diagnostic) -> SourceData?
    ) {
        (self.settings, self.read) = (settings, read)
    }

    /// The first source that has user data, with the platform's metadata. Nil when there is none.
    package func find() throws(Diagnostic) -> SourceData? {
        let url = settings.url.map { [Source.url($0)] } ?? []
        let local = try first(
            of: [.file] + url + [.credential, .firmware, .seed(settings.seed)] + drives)
        guard let platform = settings.platform else { return local }
        guard var local, local.text != nil || local.metadata != nil else {
            return try read(.platform(platform, isOptional: false))
        }
        do throws(Diagnostic) {
            return try read(.platform(platform, isOptional: true)).map { merged(local, $0) }
                ?? local
        } catch {
            local.metadata?.isComplete = false
            local.findings.append(Diagnostic(.warning, error.message))
            return local
        }
    }

    /// The source of the network settings that can be read while the machine has no network.
    package func findBeforeNetwork() throws(Diagnostic) -> SourceData? {
        let isRemote = settings.seed.map(SourceSettings.isURL) == true
        let local = try first(of: (isRemote ? [] : [.seed(settings.seed)]) + drives)
        guard local?.network == nil else { return local }
        let remote: SourceData? =
            switch settings.platform {
            case .vmware: try read(.platform(.vmware, isOptional: true))
            case .digitalocean: try read(.linkLocal(.digitalocean))
            default: nil
            }
        guard let local, let remote else { return local ?? remote }
        return merged(local, remote)
    }

    /// The other platforms need no such drive, so their boots need not wait for udev.
    private var drives: [Source] {
        [nil, .openstack, .vmware].contains(settings.platform) ? [.drive] : []
    }

    private func first(of sources: [Source]) throws(Diagnostic) -> SourceData? {
        for source in sources {
            guard var data = try read(source) else { continue }
            // A source without network settings leaves them to the platform.
            if settings.platform != nil, data.network?.isEmpty == true { data.network = nil }
            return data
        }
        return nil
    }

    private func merged(_ local: SourceData, _ platform: SourceData) -> SourceData {
        var data = local.text == nil && platform.text != nil ? platform : local
        data.metadata = platform.metadata?.filled(from: local.metadata) ?? local.metadata
        data.network = local.network ?? platform.network
        data.findings = local.findings + platform.findings
        return data
    }
}

extension SourceSettings {
    package static func isURL(_ text: String) -> Bool {
        ["http://", "https://"].contains(where: text.lowercased().hasPrefix)
    }
}
