package import CloudConfig

/// A cloud with a metadata service, or VMware with its guestinfo.
package enum Platform: String, CaseIterable, Sendable {
    case ec2, gce, openstack, azure, digitalocean, hetzner, vmware
}

/// Where to look for user data, beyond the local sources.
package struct SourceSettings: Equatable, Sendable {
    package var platform: Platform?
    /// Replaces the address of the platform's metadata service.
    package var baseURL: String?
    package var url: String?
    /// NoCloud: a directory or URL with `user-data` and `meta-data`.
    package var seed: String?

    /// `network-config=enabled` or `disabled`.
    private var networkChoice: Bool?

    package init() {}

    /// Whether the platform's network settings apply. A machine that entered its cluster without them
    /// keeps its network, because they could change the address by which the cluster knows it.
    package func takesNetwork(hasTakenIt: Bool, isInCluster: Bool) -> Bool {
        networkChoice ?? (hasTakenIt || !isInCluster)
    }

    /// `dmi` returns a file of /sys/class/dmi/id, or an empty string.
    package mutating func detect(dmi: (String) -> String) {
        let (vendor, product, tag) = (
            dmi("sys_vendor"), dmi("product_name"), dmi("chassis_asset_tag")
        )
        let openStack = [
            "OpenStack Nova", "OpenStack Compute", "OpenTelekomCloud", "HUAWEICLOUD",
            "SAP CCloud VM", "Samsung Cloud Platform",
        ]
        platform =
            switch vendor {
            case "Amazon EC2": .ec2
            case _ where dmi("bios_version").hasSuffix(".amazon"): .ec2
            case _ where product == "Google Compute Engine": .gce
            case _ where tag == "7783-7084-3265-9085-8269-3286-77": .azure
            case "DigitalOcean": .digitalocean
            case "Hetzner" where product == "vServer": .hetzner
            case _ where openStack.contains(product) || openStack.contains(tag): .openstack
            case "VMware, Inc.": .vmware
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
            case "network-config": networkChoice = ["enabled": true, "disabled": false][value]
            case "ds": seed = SourceSettings.seed(in: word) ?? seed
            default: break
            }
        }
    }

    package static func platform(named name: String) throws(Diagnostic) -> Platform {
        if name.lowercased() == "aws" { return .ec2 }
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
