internal import Base
package import ClusterModel
internal import ImageCatalog
internal import ReleaseBundle
package import Wire

/// An operator's change to the settings. What is nil stays as it is.
package struct PatchChange: Sendable {
    package var isOn: Bool?
    /// `isOn` yields to an earlier choice.
    package var isDefault = false
    package var windows: [String]?
    /// An empty text stands for Debian's archive. A new mirror has no security mirror and no key but
    /// those that are given with it.
    package var mirror: String?
    package var securityMirror: String?
    package var archiveKey: [UInt8]?
    package var builder: ReleaseBuilder?
    /// The job runs at once.
    package var checks = false

    package init() {}

    /// Throws for what is wrong whatever the cluster's state.
    package func validate() throws(RequestError) {
        guard windows?.count ?? 0 <= PatchLimits.windows else {
            throw .invalid("specify at most \(PatchLimits.windows) windows")
        }
        if let text = windows?.first(where: { MaintenanceWindow($0) == nil }) {
            throw .invalid(
                "invalid window '\(text)': use days, a start in UTC and a length, such as 'Sat,Sun 02:00 4h'"
            )
        }
        for case let url? in [mirror, securityMirror] where !url.isEmpty { try Self.validate(url) }
        guard let key = archiveKey else { return }
        let text = String(decoding: key, as: UTF8.self)
        let isBinary = key.first.map { [0x98, 0x99, 0xC6].contains($0) } == true
        guard key.count <= PatchLimits.archiveKeyBytes,
            isBinary || text.contains("-----BEGIN PGP PUBLIC KEY BLOCK-----")
        else {
            throw .invalid(
                "the archive's key must be an OpenPGP public key of at most 64 KiB, as 'gpg --export' writes it"
            )
        }
    }

    private static func validate(_ url: String) throws(RequestError) {
        let rest = ["http://", "https://"].first(where: url.hasPrefix).map {
            url.dropFirst($0.count)
        }
        guard let rest, !rest.isEmpty, url.utf8.count <= PatchLimits.result,
            rest.utf8.allSatisfy({ (0x21...0x7E).contains($0) && !"?#\"'\\".utf8.contains($0) })
        else { throw .invalid("a mirror must be an http or https URL, without a query") }
        guard !rest.prefix(while: { $0 != "/" }).contains("@") else {
            throw .invalid(
                "a mirror's URL cannot have a password, because every machine can read it")
        }
    }

    /// `time` is in seconds since 1970.
    package func applied(in view: ClusterView, at time: UInt64) throws(RequestError)
        -> PatchSettings
    {
        try validate()
        var next = view.patches.settings
        if let isOn, next.since == 0 || !isDefault && next.on != isOn {
            (next.on, next.since) = (isOn, time)
        }
        next.windows = windows ?? next.windows
        if let mirror, mirror != next.mirror {
            (next.mirror, next.securityMirror, next.archiveKey) = (mirror, "", [])
        }
        next.securityMirror = securityMirror ?? next.securityMirror
        next.archiveKey = archiveKey ?? next.archiveKey
        if let builder {
            let all = next.builders.filter { $0.version != builder.version } + [builder]
            let spare = all.suffix(PatchLimits.spareBuilders)
            next.builders = all.filter {
                spare.contains($0) || view.updateRecords.values.contains(where: $0.isFor)
            }
        }
        if checks { next.generation += 1 }
        return next
    }

    /// Whether a member runs this builder's release, and the cluster lacks a builder for that or has
    /// lost its image. The view also needs `RecordKind.pushedImages`.
    package static func needs(_ builder: ReleaseBuilder, in view: ClusterView) -> Bool {
        let images = view.pushedImages
        let present = view.patches.settings.builders.filter {
            images.find(ImageName($0.image), in: "").map { images.hasCopy(of: $0.content) } == true
        }
        return view.updateRecords.values.contains { member in
            member.buildsPatches && builder.isFor(member)
                && !present.contains { $0.isFor(member) }
        }
    }

    /// Why none of these builders can patch the cluster; nil if one can.
    package static func obstacle(to builders: [ReleaseBuilder], in view: ClusterView) -> String? {
        let members = view.machines(where: \.buildsPatches).compactMap { view.updateRecords[$0] }
        guard
            let highest = members.max(by: {
                ReleaseVersion($0.version) < ReleaseVersion($1.version)
            })
        else { return "no member runs the image in a release that can build them" }
        guard !members.contains(where: { $0.hasBuilder && $0.takesPatches }),
            !builders.contains(where: { members.contains(where: $0.isFor) })
        else { return nil }
        return "the members need the builder of version \(PatchVersion(highest.version).base)"
            + (highest.genericKernel ? " with the generic kernel" : "")
    }
}
