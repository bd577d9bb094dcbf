package import Base

/// What an image says about its containers, as far as a unit depends on it.
package struct ImageConfig: Equatable, Sendable {
    /// `HEALTHCHECK`.
    package struct HealthCheck: Equatable, Sendable {
        /// It begins with "CMD" or "CMD-SHELL".
        package let test: [String]
        /// Those that the image sets of "Interval", "Timeout" and "StartPeriod" in nanoseconds, and
        /// "Retries".
        package let numbers: [String: Int64]

        fileprivate static let names = ["Interval", "Timeout", "StartPeriod", "Retries"]

        fileprivate init?(_ json: JSON?) {
            let words = json?["Test"]?.items?.compactMap(\.text) ?? []
            test = ["CMD", "CMD-SHELL"].contains(words.first) ? words : ["CMD"] + words
            guard test.count > 1, words.first?.uppercased() != "NONE" else { return nil }
            numbers = HealthCheck.names.reduce(into: [:]) { numbers, name in
                numbers[name] = json?[name]?.integer.flatMap { $0 > 0 ? $0 : nil }
            }
        }

        fileprivate var json: JSON {
            .object(
                [JSON.Member("Test", .array(test.map(JSON.string)))]
                    + HealthCheck.names.compactMap { name in
                        numbers[name].map { JSON.Member(name, .integer($0)) }
                    })
        }
    }

    /// `VOLUME`, sorted.
    package let volumes: [String]
    /// The TCP ports of `EXPOSE`, sorted.
    package let ports: [UInt16]
    package let healthCheck: HealthCheck?

    /// Takes the member "config" of an image's configuration, or the value of `json`.
    package init(_ json: JSON?) {
        let names = { (key: String) in json?[key]?.members?.map(\.name) ?? [] }
        volumes = Set(names("Volumes")).sorted()
        let numbers = names("ExposedPorts").compactMap {
            UInt16($0.lowercased().hasSuffix("/tcp") ? String($0.dropLast("/tcp".count)) : $0)
        }
        ports = Array(Set(numbers).filter { $0 > 0 }.sorted().prefix(Limits.list))
        healthCheck = HealthCheck(json?["Healthcheck"])
    }

    package init(volumes: [String]) {
        (self.volumes, ports, healthCheck) = (volumes.sorted(), [], nil)
    }

    package var json: JSON {
        let set = { (names: [String]) in
            names.isEmpty ? nil : JSON.object(names.map { JSON.Member($0, .object([])) })
        }
        let members = [
            ("Volumes", set(volumes)), ("ExposedPorts", set(ports.map { "\($0)/tcp" })),
            ("Healthcheck", healthCheck?.json),
        ]
        return .object(members.compactMap { name, value in value.map { JSON.Member(name, $0) } })
    }
}

/// The image of a Compose service, as `martlet compose up` has resolved it.
///
/// The unit's section `[X-Image]` keeps it, so that the next deployment asks no registry.
package struct ServiceImage: Equatable, Sendable {
    package static let section = "X-Image"

    /// As in the Compose file. It is nil if the image has not been looked at, and `config` is a guess.
    package let name: String?
    /// The value of `Image=`. It has a digest, unless the image is only on the machines.
    package let reference: String
    package let config: ImageConfig

    package init(_ name: String?, reference: String, config: ImageConfig) {
        (self.name, self.reference, self.config) = (name, reference, config)
    }

    /// Nil if the unit has no such section.
    package init?(_ file: UnitFile) {
        guard let name = file.value(ServiceImage.section, "Name"),
            let reference = file.value("Container", "Image"),
            let text = file.value(ServiceImage.section, "Config"),
            let json = try? JSON(parsing: Array(text.utf8))
        else { return nil }
        self.init(name, reference: reference, config: ImageConfig(json))
    }

    /// The lines of `[X-Image]`.
    package var settings: [(key: String, value: String)] {
        name.map { [("Name", $0), ("Config", config.json.line)] } ?? []
    }

    /// The text with short digests, such as "postgres:17@sha256:1a2b3c4d5e6f".
    package static func shortened(_ text: String) -> String {
        let parts = text.split(separator: "sha256:", omittingEmptySubsequences: false)
        let rest = parts.dropFirst().map {
            String($0.prefix(while: \.isHexDigit).prefix(12) + $0.drop(while: \.isHexDigit))
        }
        return ([String(parts[0])] + rest).joined(separator: "sha256:")
    }
}

/// When an image is taken from its registry: Compose's `pull_policy`.
package enum PullPolicy: Hashable, Sendable {
    case never
    case missing
    case always
    case every(seconds: UInt64)
}
