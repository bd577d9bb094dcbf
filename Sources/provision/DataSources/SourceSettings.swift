package import Base
package import CloudConfig

/// A cloud with a metadata service.
package enum Platform: String, CaseIterable, Sendable {
    case ec2, gce, openstack, azure, digitalocean, hetzner
}

/// Where to look for user data, beyond the local sources.
package struct SourceSettings: Equatable, Sendable {
    package var platform: Platform?
    /// Replaces the address of the platform's metadata service.
    package var baseURL: String?
    package var url: String?
    /// NoCloud: a directory or URL with `user-data` and `meta-data`.
    package var seed: String?

    package init() {}

    /// `dmi` returns a file of /sys/class/dmi/id, or an empty string.
    package mutating func detect(dmi: (String) -> String) {
        let (vendor, product, tag) = (
            dmi("sys_vendor"), dmi("product_name"), dmi("chassis_asset_tag")
        )
        let openStack = ["OpenStack Nova", "OpenStack Compute"]
        platform =
            switch vendor {
            case "Amazon EC2": .ec2
            case _ where dmi("bios_version").hasSuffix(".amazon"): .ec2
            case _ where product == "Google Compute Engine": .gce
            case _ where tag == "7783-7084-3265-9085-8269-3286-77": .azure
            case "DigitalOcean": .digitalocean
            case "Hetzner" where product == "vServer": .hetzner
            case _ where openStack.contains(product) || openStack.contains(tag): .openstack
            default: nil
            }
        seed = SourceSettings.seed(in: dmi("product_serial"))
    }

    /// Words as on the kernel command line. The last of each name wins.
    package mutating func add(arguments: String) throws(Diagnostic) {
        for word in arguments.split(whereSeparator: \.isWhitespace).map({ $0.filter { $0 != "\"" } }
        ) {
            let name = word.prefix { $0 != "=" }
            let value = String(word.dropFirst(name.count + 1))
            switch name.replacing("_", with: "-") {
            case "cloud-config-url": url = value
            case "martlet.metadata-url": baseURL = value
            case "martlet.platform":
                platform = value == "none" ? nil : try SourceSettings.platform(named: value)
            case "ds": seed = SourceSettings.seed(in: word) ?? seed
            default: break
            }
        }
    }

    package static func platform(named name: String) throws(Diagnostic) -> Platform {
        if let platform = Platform(rawValue: name.lowercased()) { return platform }
        let known = Platform.allCases.map(\.rawValue).joined(separator: ", ")
        throw Diagnostic(.error, "unknown platform '\(name)'; the platforms are \(known)")
    }

    /// From `ds=nocloud;s=SEED`.
    private static func seed(in text: String) -> String? {
        guard text.hasPrefix("ds=nocloud") else { return nil }
        let seed = text.split(separator: ";").first {
            $0.hasPrefix("s=") || $0.hasPrefix("seedfrom=")
        }
        return seed.map { String($0.drop { $0 != "=" }.dropFirst()) }
    }
}

/// What a platform says about a machine. It holds no secret.
package struct Metadata: Equatable, Sendable {
    package private(set) var hostName: String?
    package private(set) var sshKeys: [String] = []
    package private(set) var addresses: [Variables.Name: String] = [:]

    /// Values that are not valid are left out.
    package init(hostName: String?, sshKeys: [String], addresses: [Variables.Name: String?] = [:]) {
        self.hostName = hostName.map { Names.short($0) }.flatMap { Names.isHostName($0) ? $0 : nil }
        let lines = sshKeys.flatMap { $0.split(whereSeparator: \.isNewline) }.map(String.init)
        self.sshKeys = Array(lines.filter(Names.isSSHKey).prefix(Limits.keys))
        self.addresses = addresses.compactMapValues { $0 }.filter { Names.isAddress($0.value) }
    }

    package var json: JSON {
        let known = Variables.Name.allCases.compactMap { name in
            addresses[name].map { JSON.Member(name.rawValue, .string($0)) }
        }
        return .object(
            [
                .init("version", .integer(1)),
                .init("hostname", hostName.map(JSON.string) ?? .null),
                .init("ssh_keys", .array(sshKeys.map(JSON.string))),
            ] + known)
    }

    package init(_ json: JSON) {
        self.init(
            hostName: json["hostname"]?.text,
            sshKeys: json["ssh_keys"]?.items?.compactMap(\.text) ?? [],
            addresses: Dictionary(
                uniqueKeysWithValues: Variables.Name.allCases.map { ($0, json[$0.rawValue]?.text) })
        )
    }
}
