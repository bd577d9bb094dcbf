import BootSlots

/// Reads the bytes as each of the files that decide a boot. Returns the property that they break.
func bootViolation(_ bytes: [UInt8]) -> String? {
    let text = String(decoding: bytes, as: UTF8.self)
    let first = BootEntry.first(release: "1")
    let files = [
        EntryFile(name: "martlet-a+3.conf", text: first.text),
        EntryFile(name: "martlet-b.conf", text: text),
    ]
    let table = SlotTable(running: .a, runningRelease: "1", files: files, commandLine: text)
    guard text == BIOSTries.blank || BIOSTries.plan(text, of: .a, in: table).last == .resetTries(.a)
    else { return "a file of tries is not reset" }
    let image = KernelImage(header: [UInt8](repeating: 0, count: 1_024) + bytes)
    guard image?.commandLine.utf8.contains(0x0A) != true else {
        return "a command line has two lines"
    }
    guard let arguments = try? KernelArguments(parsing: text) else { return nil }
    let entry = first.adding(arguments, to: KernelImage(commandLine: "quiet"))
    return EntryFile(name: entry.fileName, text: entry.text).entry == entry
        ? nil : "an entry does not keep its arguments"
}
