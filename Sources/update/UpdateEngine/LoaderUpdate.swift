package import BootSlots
internal import ReleaseBundle

/// Replaces the boot loader with the one in the running release. The firmware has no fallback for
/// it, so this happens only in a confirmed boot, never to an older version, and by a rename.
package enum LoaderUpdate {
    /// The last systemd-boot that counts the tries of an entry with the key `efi`.
    private static let lastToCountEFIKey = 257

    /// The arguments are the versions of the two loaders. Another loader than systemd-boot has none.
    package static func plan(_ table: SlotTable, installed: String?, shipped: String?) -> [DiskStep]
    {
        guard table.state(of: table.running) == .good, let installed, let shipped,
            ReleaseVersion(installed) < ReleaseVersion(shipped),
            !needsEFIKey(table) || !countsEFIKey(installed) || countsEFIKey(shipped)
        else { return [] }
        return [.write(.newLoader), .sync(.newLoader), .verify(.newLoader), .replaceLoader]
    }

    /// The other slot can boot and has such an entry. It may be on trial, or hold a release that
    /// would write more of them after a rollback. The next installation replaces it.
    private static func needsEFIKey(_ table: SlotTable) -> Bool {
        table.entry(of: table.passive).map { $0.usesEFIKey && !$0.isOutOfTries } ?? false
    }

    private static func countsEFIKey(_ version: String) -> Bool {
        Int(version.prefix { $0.isNumber }).map { $0 <= lastToCountEFIKey } ?? false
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
