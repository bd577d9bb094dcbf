package import BootSlots
internal import ReleaseBundle

/// Replaces the boot loader with the one in the running release. The firmware has no fallback for
/// it, so this happens only in a confirmed boot, never to an older version, and by a rename.
package enum LoaderUpdate {
    /// The arguments are the versions of the two loaders. Another loader than systemd-boot has none.
    package static func plan(_ table: SlotTable, installed: String?, shipped: String?) -> [DiskStep]
    {
        guard table.state(of: table.running) == .good, let installed, let shipped,
            ReleaseVersion(installed) < ReleaseVersion(shipped)
        else { return [] }
        return [.write(.newLoader), .sync(.newLoader), .verify(.newLoader), .replaceLoader]
    }

    /// From the marker that bootctl(1) also reads.
    package static func version(of loader: [UInt8]) -> String? {
        guard let marker = loader.firstRange(of: "#### LoaderInfo: systemd-boot ".utf8) else {
            return nil
        }
        let version = loader[marker.upperBound...].prefix { $0 > UInt8(ascii: " ") }
        return String(decoding: version, as: UTF8.self)
    }
}
