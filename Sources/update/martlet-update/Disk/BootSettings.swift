import BootSlots
import Daemon
import Glibc

/// Brings the boot entries up to date with GRUB's counts and with the owner's kernel arguments.
extension BootDisk {
    /// It also runs under UEFI, because the disk may have booted by BIOS before.
    func collectBIOSTries() throws(UpdateError) {
        guard unsafe access(Paths.grub, F_OK) == 0 else { return }
        for slot in BootSlot.allCases {
            let text = Self.text(of: Paths.triesPrefix + slot.rawValue)
            try perform(BIOSTries.plan(text, of: slot, in: try table()))
        }
    }

    func resetTries(of slot: BootSlot) throws(UpdateError) {
        let path = Paths.triesPrefix + slot.rawValue
        let file = try DiskFile(path, O_WRONLY | O_CREAT)
        try file.write(Array(BIOSTries.blank.utf8), at: 0)
        try file.sync()
        try DiskFile.syncDirectory(of: path)
    }

    func kernelImage(of slot: BootSlot) throws(UpdateError) -> KernelImage? {
        let file = try DiskFile(path(of: .kernel(slot)), O_RDONLY)
        return KernelImage(header: try file.read(KernelImage.headerSize, at: 0))
    }

    /// Returns the arguments of the next boot, if it has changed them.
    func stageArguments() throws(UpdateError) -> KernelArguments? {
        let table = try table()
        guard let wanted = try wantedArguments() ?? table.entry(of: table.running)?.arguments,
            let image = try kernelImage(of: table.running)
        else { return nil }
        let plan = table.planArguments(wanted, image: image)
        try perform(plan)
        return plan.isEmpty ? nil : wanted
    }

    private func wantedArguments() throws(UpdateError) -> KernelArguments? {
        guard unsafe access(Paths.kernelArguments, F_OK) == 0 else { return nil }
        let text = String(decoding: try read(Paths.kernelArguments), as: UTF8.self)
        do {
            return try KernelArguments(parsing: text)
        } catch {
            throw .refused(error)
        }
    }
}
