/// Reads what a platform gives a machine: user data, metadata and network settings.
///
/// `SourceSearch` decides which sources are asked and which of them wins. `Platforms/` has the paths
/// and formats of each source, and `Network/` turns network settings into files for systemd-networkd.
///
/// Invariants:
/// - A metadata service is asked only if DMI or a setting names its platform.
/// - User data that exists and cannot be read is an error, never empty user data.
/// - Malformed metadata or network settings cost neither the user data nor the SSH keys.
/// - Network settings are used whole or not at all, and only checked values reach a file.
///
/// Imports: `CloudConfig`, `YAML`, `Base`. Never: files, sockets, clocks, the meaning of the user data.
package import CloudConfig

/// What a source gave.
package struct SourceData: Equatable, Sendable {
    /// As `martlet provision status` shows it.
    package var name: String
    /// Nil when the source has only metadata.
    package var text: [UInt8]?
    package var metadata: Metadata?
    /// Nil when the source does not say, or its settings are malformed.
    package var network: NetworkSettings?
    /// What was malformed or ignored. None of it stops provisioning.
    package var findings: [Diagnostic] = []

    package init(name: String, text: [UInt8]?, metadata: Metadata? = nil) {
        self.name = name
        self.text = text?.isBlank == true ? nil : text
        self.metadata = metadata
    }

    mutating func warn(_ message: String) {
        findings.append(Diagnostic(.warning, "\(name): \(message)"))
    }

    /// Reads one part of the source. Its error becomes a finding that names the source and the part.
    mutating func reading<Value>(_ part: String, _ body: () throws(Diagnostic) -> Value?) -> Value?
    {
        do throws(Diagnostic) {
            return try body()
        } catch {
            add(error, in: part)
            return nil
        }
    }

    mutating func readNetwork(_ part: String, _ body: () throws(Diagnostic) -> NetworkSettings) {
        do throws(Diagnostic) {
            var settings = try body()
            try settings.validate()
            settings.source = "\(name): \(part)"
            for warning in settings.warnings.prefix(Limits.warnings) { add(warning, in: part) }
            network = settings
        } catch {
            let effect = "; using the last valid settings, or else DHCP"
            add(Diagnostic(.error, line: error.line, error.message + effect), in: part)
        }
    }

    mutating func setMetadata(
        hostName: String?, sshKeys: [String], addresses: [Variables.Name: String?] = [:],
        isComplete: Bool = true
    ) {
        metadata = Metadata(hostName: hostName, sshKeys: sshKeys, addresses: addresses)
        metadata?.isComplete = isComplete
        if !Metadata.lines(of: sshKeys).allSatisfy(Names.isSSHKey) {
            warn("an SSH key is ignored, because it is cut off or is not a public key")
        }
    }

    private mutating func add(_ finding: Diagnostic, in part: String) {
        let place = finding.line == 0 ? part : "\(part), line \(finding.line)"
        findings.append(Diagnostic(finding.kind, "\(name): \(place): \(finding.message)"))
    }
}

extension [UInt8] {
    var isBlank: Bool { allSatisfy { $0 <= 0x20 } }

    /// The text without the white space around it.
    package var trimmedText: String {
        let start = drop { $0 <= 0x20 }
        return String(
            decoding: start.dropLast(start.reversed().prefix { $0 <= 0x20 }.count), as: UTF8.self)
    }
}
