internal import Base
internal import XML

package struct OmahaOffer: Equatable, Sendable {
    package struct Package: Equatable, Sendable {
        package var name: String
        package var size: UInt64
        /// Hexadecimal. Martlet's client relies on the bundle's signature instead.
        package var sha256: String
        /// The version that a delta applies to; empty for a full payload.
        package var baseVersion: String

        package init(name: String, size: UInt64, sha256: String, baseVersion: String = "") {
            self.name = name
            self.size = size
            self.sha256 = sha256
            self.baseVersion = baseVersion
        }
    }

    package var version: String
    /// Mirrors of the directory that holds the packages.
    package var codebases: [String]
    /// The full payload comes first, because update_engine reads only that.
    package var packages: [Package]

    package init(version: String, codebases: [String], packages: [Package]) {
        self.version = version
        self.codebases = codebases
        self.packages = packages
    }

    package func urls(of package: Package) -> [String] {
        codebases.map { $0 + ($0.hasSuffix("/") ? "" : "/") + package.name }
    }
}

/// The answer to one `OmahaRequest`.
package enum OmahaResponse: Equatable, Sendable {
    /// For a request without an update check.
    case acknowledged
    case noUpdate(reason: String)
    case update(OmahaOffer)
    /// With the status, such as "error-unknownApplication".
    case refused(String)

    package static func document(_ answers: [(OmahaRequest, OmahaResponse)], at seconds: UInt64)
        -> [UInt8]
    {
        let start = XMLElement("daystart", ["elapsed_seconds": "\(seconds % 86_400)"])
        return XMLElement(
            "response", ["protocol": "3.0", "server": "martlet-update-server"],
            [start] + answers.map { $1.element(for: $0) }
        ).document
    }

    private func element(for request: OmahaRequest) -> XMLElement {
        var children = request.pings ? [XMLElement("ping", ["status": "ok"])] : []
        switch self {
        case .refused(let status):
            return XMLElement("app", ["appid": request.appID, "status": status])
        case .acknowledged: break
        case .noUpdate(let reason):
            children.append(XMLElement("updatecheck", ["status": "noupdate", "_reason": reason]))
        case .update(let offer): children.append(offer.element)
        }
        children += request.events.map { _ in XMLElement("event", ["status": "ok"]) }
        return XMLElement("app", ["appid": request.appID, "status": "ok"], children)
    }

    /// Reads the answer for the first application.
    package init(parsing bytes: [UInt8]) throws(OmahaError) {
        guard let app = try Omaha.parse(bytes, root: "response").child("app") else {
            throw OmahaError("it has no <app>")
        }
        guard ["ok", ""].contains(app["status"]) else {
            self = .refused(app["status"])
            return
        }
        guard let check = app.child("updatecheck") else {
            self = .acknowledged
            return
        }
        switch check["status"] {
        case "ok": self = .update(try OmahaOffer(check))
        case "noupdate": self = .noUpdate(reason: check["_reason"])
        case let status: self = .refused(status)
        }
    }
}

extension OmahaOffer {
    fileprivate var element: XMLElement {
        let files = packages.map {
            XMLElement(
                "package",
                [
                    "name": $0.name, "hash_sha256": $0.sha256, "size": "\($0.size)",
                    "required": "\($0 == packages.first)",
                    "_base": $0.baseVersion.isEmpty ? nil : $0.baseVersion,
                ])
        }
        let action = XMLElement(
            "action",
            [
                "event": "postinstall",
                "sha256": packages.first.map { Self.base64(hex: $0.sha256) },
                "IsDeltaPayload": "false", "DisablePayloadBackoff": "true",
            ])
        return XMLElement(
            "updatecheck", ["status": "ok"],
            [
                XMLElement("urls", [:], codebases.map { XMLElement("url", ["codebase": $0]) }),
                XMLElement(
                    "manifest", ["version": version],
                    [XMLElement("packages", [:], files), XMLElement("actions", [:], [action])]),
            ])
    }

    private static func base64(hex: String) -> String {
        let digits = hex.utf8.compactMap(Hex.value)
        return Base64.encode(
            (0..<digits.count / 2).map { digits[2 * $0] << 4 | digits[2 * $0 + 1] })
    }

    fileprivate init(_ check: XMLElement) throws(OmahaError) {
        let manifest = check.child("manifest")
        let files = manifest?.child("packages")?.all("package") ?? []
        self.init(
            version: manifest?["version"] ?? "",
            codebases: (check.child("urls")?.all("url") ?? []).map { $0["codebase"] },
            packages: files.map {
                Package(
                    name: $0["name"], size: UInt64($0["size"]) ?? 0, sha256: $0["hash_sha256"],
                    baseVersion: $0["_base"])
            })
        guard !version.isEmpty, !codebases.isEmpty, packages.first?.name.isEmpty == false else {
            throw OmahaError("its offer lacks a version, a URL or a package")
        }
        guard codebases.allSatisfy({ $0.hasPrefix("http://") || $0.hasPrefix("https://") }) else {
            throw OmahaError("its offer has a URL that is not http or https")
        }
    }
}
