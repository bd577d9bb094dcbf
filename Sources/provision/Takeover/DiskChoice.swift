internal import Base
internal import Installer

package struct Disk: Equatable, Sendable, CustomStringConvertible {
    /// Such as "sda". Another kernel may call it otherwise.
    package let name: String
    let size: Int
    private let model: String
    /// What tells it from the machine's other disks under any kernel.
    let id: String
    let isRemovable: Bool

    fileprivate init?(_ json: JSON) {
        let isSet = { (key: String) in json[key]?.isTrue == true || json[key]?.text == "1" }
        guard let name = json["kname"]?.text, json["type"]?.text == "disk", !isSet("ro"),
            !name.hasPrefix("zram"), name.allSatisfy({ $0.isLetter || $0.isNumber }),
            let size = json["size"]?.integer ?? json["size"]?.text.flatMap({ Int64($0) })
        else { return nil }
        (self.name, self.size, isRemovable) = (name, Int(size), isSet("rm"))
        model = (json["model"]?.text ?? "").split(separator: " ").joined(separator: " ")
        let mark = json["ptuuid"]?.text ?? json["serial"]?.text ?? ""
        id = "\(size)-" + mark.filter { $0.isASCII && ($0.isLetter || $0.isNumber) }
    }

    package var description: String {
        let tenths = size / ((1 << 30) / 10)
        return
            "/dev/\(name) (\(tenths / 10).\(tenths % 10) GiB\(model.isEmpty ? "" : ", \(model)"))"
    }
}

/// Finds the disk that a takeover erases.
enum DiskChoice {
    /// On the machine's own system, that is the disk which holds it. A rescue system has none.
    static func original(_ report: HostReport) throws(Refusal) -> Disk {
        let (all, used) = (
            disks(report), report.facts.rows("system-device").filter { $0.count == 2 }
        )
        let own = all.filter { disk in used.contains { $0[0] == disk.name } }
        if let array = used.first(where: { $0[1].hasPrefix("raid") || $0[1] == "mpath" }) {
            throw Refusal(
                "its system is on the \(array[1]) device '\(array[0])', of \(list(own)). Martlet installs "
                    + "on one disk, and the others would still boot. Reinstall the machine without RAID"
            )
        }
        let candidates =
            own.isEmpty ? all.filter { !$0.isRemovable && $0.size >= TargetDisk.smallest } : own
        guard let disk = candidates.first else { throw Refusal("it has no disk to install on") }
        guard candidates.count == 1 else {
            throw Refusal(
                (own.isEmpty ? "it runs from none of its disks, " : "its system spans ")
                    + "\(list(candidates)), so it is not clear which to erase. Install Debian on one of them"
            )
        }
        guard disk.size >= TargetDisk.smallest else {
            throw Refusal("its disk \(disk) is smaller than \(TargetDisk.smallest >> 30) GiB")
        }
        let twins = all.filter { $0.id == disk.id }
        guard twins.count == 1 else {
            throw Refusal(
                "\(list(twins)) have the same partition table ID, and could be mistaken for each "
                    + "other. Detach the copy")
        }
        return disk
    }

    /// The same disk, as Martlet's kernel names it. A write that has failed may have changed its ID.
    static func inMemory(_ report: HostReport) throws(Refusal) -> Disk {
        let found = disks(report).filter { disk in
            report.facts["written-disk"].map { $0 == disk.name }
                ?? (disk.id == report.facts["takeover"])
        }
        guard found.count == 1 else {
            throw Refusal(
                "it runs Martlet from memory, which does not find its disk. No disk was written; "
                    + "a reboot returns to the old system")
        }
        return found[0]
    }

    private static func disks(_ report: HostReport) -> [Disk] {
        (report.json("disks")?["blockdevices"]?.items ?? []).compactMap(Disk.init)
    }

    private static func list(_ disks: [Disk]) -> String {
        disks.map(\.description).joined(separator: " and ")
    }
}
