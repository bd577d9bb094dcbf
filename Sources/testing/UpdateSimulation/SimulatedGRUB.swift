internal import BootSlots

/// The choice and the counting of compose/os/bios/grub.cfg. It shares no code with `BIOSTries`.
struct SimulatedGRUB {
    private static let signature = "# GRUB Environment Block\n"

    let disk: SimulatedDisk.Content

    /// The entry that starts, and for a trial the new text of its slot's file of tries.
    var choice: (entry: SimulatedLoader.Entry, tries: String?)? {
        let entries = SimulatedLoader(disk.entries).entries
        for entry in entries.sorted(by: { sequence(of: $0) > sequence(of: $1) }) {
            guard let left = entry.tries?.left else { return (entry, nil) }
            guard let file = disk.tries[entry.slot], file.hasPrefix(Self.signature) else {
                continue
            }
            var (counted, tries) = (value("counted", in: file), value("tries", in: file))
            if disk.entries[counted] == nil { (counted, tries) = (entry.name, "") }
            if tries.count < left {
                return (entry, Self.signature + "counted=\(counted)\ntries=x\(tries)\n")
            }
        }
        return nil
    }

    private func sequence(of entry: SimulatedLoader.Entry) -> Int {
        Int(value("sequence", in: disk.entries[entry.name] ?? "")) ?? 0
    }

    private func value(_ name: String, in text: String) -> String {
        let line = text.utf8.split(separator: 0x0A).first { $0.starts(with: "\(name)=".utf8) }
        return line.map { String(decoding: $0.dropFirst(name.count + 1), as: UTF8.self) } ?? ""
    }
}
