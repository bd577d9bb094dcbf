internal import Base
package import ClusterModel
internal import Omaha
internal import ReleaseBundle
package import Wire

extension OmahaGroup {
    init(following channel: String, name: String) {
        self.init(name: name, channel: channel, maxFailurePercent: 10)
    }

    package var stagesText: String {
        (stages.map { "\($0.percent)%:\($0.soakSeconds)s" } + ["100%"]).joined(separator: ",")
    }
}

extension OmahaApplication {
    /// An application, and the mod revision of its key.
    package typealias Stored = (application: OmahaApplication, revision: Int64)

    package static func decode(_ pairs: [KeyValue]) -> [Stored] {
        pairs.compactMap { pair in
            (try? OmahaApplication(decoding: pair.value.span)).map { ($0, pair.modRevision) }
        }
    }

    /// Finds an application by name or ID. Martlet's own exists without being added.
    package static func find(_ name: String, among stored: [Stored]) throws(RequestError) -> Stored
    {
        let all = stored + [(OmahaApplication(id: Omaha.martletID, name: "martlet"), 0)]
        let id = Omaha.normalize(id: name)
        guard
            let found = all.first(where: { $0.application.name == name || $0.application.id == id })
        else {
            throw .failed("application '\(name)' not found. Try 'martlet update-server add-app'")
        }
        return found
    }

    package var key: [UInt8] { OmahaKeys.applications + Array(id.utf8) }

    func requireRelease(_ version: String) throws(RequestError) {
        guard packages.contains(where: { $0.version == version && $0.baseVersion.isEmpty }) else {
            throw .failed(
                "application '\(name)' has no full package of version \(version). Try 'martlet update-server add-release'"
            )
        }
    }

    /// Names end up in keys, URLs and XML.
    package static func requireName(_ name: String, of what: String) throws(RequestError) {
        guard ReleaseManifest.isValidName(name) else {
            throw .invalid("\(what) must be \(ReleaseManifest.nameRule), not '\(name)'")
        }
    }
}
