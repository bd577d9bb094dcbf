/// One of our files in /loader/entries, in the format of the Boot Loader Specification.
package struct BootEntry: Equatable, Sendable {
    /// The `+LEFT-DONE` of a file name. The boot loader updates it before it starts the entry.
    package struct Counter: Equatable, Sendable {
        package var left: Int
        package var done: Int
    }

    package var slot: BootSlot
    package var release: String
    /// The entry's `version`: the boot loader prefers the highest.
    package var sequence: Int
    /// Nil once a boot was confirmed.
    package var counter: Counter?
    /// The entry names its kernel image with `efi` instead of `linux`, as commit f33bf01b writes it.
    /// systemd-boot counts the tries of such an entry only up to version 257.
    package var usesEFIKey = false
    package var arguments = KernelArguments()
    /// The whole command line, if there are `arguments`. It replaces that of the kernel image.
    var options: String?

    /// The entry of a newly installed disk.
    package static func first(release: String) -> BootEntry {
        BootEntry(slot: .a, release: release, sequence: 1, counter: nil)
    }

    /// Without an `image` the release's own arguments are unknown, and none can be added.
    package func adding(_ arguments: KernelArguments, to image: KernelImage?) -> BootEntry {
        guard let image, !arguments.isEmpty else { return self }
        var entry = self
        entry.arguments = arguments
        entry.options = "\(image.commandLine) \(arguments.commandLine)"
        return entry
    }

    package var isConfirmed: Bool { counter == nil }
    package var isOutOfTries: Bool { counter?.left == 0 }

    package var fileName: String {
        let suffix = counter.map { "+\($0.left)" + ($0.done > 0 ? "-\($0.done)" : "") } ?? ""
        return "martlet-\(slot.rawValue)\(suffix).conf"
    }

    /// The entry begins as an environment block for GRUB. Each loader skips the other's lines.
    private var grubVariables: String {
        "\(EnvironmentBlock.signature)sequence=\(sequence)\n"
            + (arguments.isEmpty ? "" : "added=\(arguments.commandLine)\n")
    }

    /// compose/os/make-disk writes the same.
    package var text: String {
        var head =
            grubVariables + "title Martlet \(release)\nsort-key martlet\nversion \(sequence)\n"
        if let options { head += "options \(options)\n" }
        let path = slot.kernelPath
        guard !usesEFIKey else { return head + "efi \(path)\n" }
        // Commit f33bf01b reads only `efi`, but a newer systemd-boot discards an entry with both
        // keys. A form feed hides that key from systemd-boot, to which it is an ordinary character.
        // The rig of that commit takes it for a blank, and its updater for the end of a line.
        return head + "linux \(path)\nefi\u{C} \(path)\n# For earlier releases:\u{C}efi \(path)\n"
    }
}

/// A file of the entries directory as it was read.
package struct EntryFile: Equatable, Sendable {
    package var name: String
    package var text: String

    package init(name: String, text: String) {
        self.name = name
        self.text = text
    }

    /// The slot that the name stands for, whatever the content.
    package var slot: BootSlot? { parsedName?.slot }

    /// Nil unless it is ours and starts its slot's kernel image.
    package var entry: BootEntry? {
        let linux = value(of: "linux")
        guard let (slot, counter) = parsedName, (linux ?? value(of: "efi")) == slot.kernelPath
        else { return nil }
        let options = value(of: "options")
        return BootEntry(
            slot: slot, release: String((value(of: "title") ?? "").trimmingPrefix("Martlet ")),
            sequence: value(of: "version").flatMap { Self.number($0[...]) } ?? 0, counter: counter,
            usesEFIKey: linux == nil, arguments: KernelArguments(commandLine: options ?? ""),
            options: options)
    }

    private var parsedName: (slot: BootSlot, counter: BootEntry.Counter?)? {
        guard name.hasPrefix("martlet-"), name.hasSuffix(".conf") else { return nil }
        let stem = name.dropFirst("martlet-".count).dropLast(".conf".count)
        guard let slot = BootSlot(rawValue: String(stem.prefix(1))) else { return nil }
        if stem.count == 1 { return (slot, nil) }
        let numbers = stem.dropFirst(2).split(separator: "-", omittingEmptySubsequences: false)
            .map(Self.number)
        guard stem.dropFirst().first == "+", numbers.count <= 2, let left = numbers[0],
            let done = numbers.count == 2 ? numbers[1] : 0
        else { return nil }
        return (slot, BootEntry.Counter(left: left, done: done))
    }

    private func value(of key: String) -> String? {
        let lines = text.trimmingPrefix("\u{FEFF}").split(whereSeparator: \.isNewline)
            .map { $0.split(whereSeparator: \.isWhitespace) }
        return lines.last { $0.first == key[...] }?.dropFirst().joined(separator: " ")
    }

    private static func number(_ digits: Substring) -> Int? {
        digits.first?.isNumber == true ? UInt32(digits).map(Int.init) : nil
    }
}
