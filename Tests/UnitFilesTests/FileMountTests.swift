import Base
import Testing
import UnitFiles

@Suite struct FileMountTests {
    private static let head = "[Container]\nImage=web\n"

    private func mount(_ content: [UInt8], at target: String = "/etc/a") -> FileMount {
        FileMount(
            target: target, files: [AttachedFile(path: "", content: content, mode: 0o644)],
            isReadOnly: true)
    }

    private func quadlet(_ text: String) throws -> Quadlet {
        try #require(Quadlet(UnitFile(Self.head + text), of: try UnitName("web")))
    }

    private func faults(_ text: String) throws -> [String] {
        var faults: [UnitFault] = []
        let (file, name) = (UnitFile(text), try UnitName("web"))
        _ = UnitSpec(file, of: name, &faults)
        return (faults + [Quadlet(file, of: name)?.fault].compactMap { $0 }).map(\.message)
    }

    @Test(arguments: [
        "", "\n", "a", "a\r\nb\r\n", "  # x \\\n;y\n\n[Service]\nExecStart=%n $A|\n",
        "\u{FEFF}é\t\n",
        "\u{301}\n|\u{301}", "\0\u{1B}",
    ])
    func textKeepsItsBytes(text: String) throws {
        let mount = mount(Array(text.utf8))
        #expect(try FileMount.all(in: UnitFile(Self.head + mount.unitText)) == [mount])
        #expect(try faults(Self.head + mount.unitText) == [])
    }

    @Test func textStaysReadable() {
        #expect(mount(Array("  listen 80;\n".utf8)).unitText.hasSuffix("Line=|  listen 80;|\n"))
    }

    @Test(arguments: [[0x0A], Array("fourteen bytes\n".utf8), [0xFF, 0x00]] as [[UInt8]])
    func anyContentUpToTheLimitFitsIntoAUnit(pattern: [UInt8]) throws {
        let count = FileMount.limit - mount([]).size
        let content = (0..<count).map { pattern[$0 % pattern.count] }
        #expect(
            try FileMount.all(in: UnitFile(Self.head + mount(content).unitText)) == [mount(content)]
        )
        #expect(
            try faults(Self.head + mount(content + [0]).unitText).first?.contains("128 KiB") == true
        )
    }

    @Test(arguments: [
        #"File=0644 - - "../x""#, #"File=0644 - - "/x""#, #"File=0644 - - "a/./b""#,
        #"File=0644 - - "a//b""#, #"File=4755 - - "x""#, #"File=0644 root - "x""#, "Line=|x|", "",
        "Directory=0755 - - \"\"\nLine=|x|", "File=0644 - - a\nFile=0644 - - a/b",
        "File=0644 - - a\nDirectory=0755 - - a", "File=0644 - - \"\"\nFile=0644 - - a",
        "File=0644 - - a\nData=!", "Link=0777 - - a",
    ])
    func aTreeThatIsNotSoundIsRefused(entries: String) throws {
        #expect(try faults(Self.head + "[X-Martlet]\nFile=:/d\n[X-File /d]\n\(entries)").count == 1)
    }

    @Test(arguments: ["/", "etc", "/a/../b", "/a:b", "/a\n[Service]\nExecStartPre=/bin/x"])
    func aTargetThatCannotBeMountedIsRefused(target: String) throws {
        let text = Self.head + mount([], at: target).unitText
        #expect(try !faults(text).isEmpty && UnitFile(text).value("Service", "ExecStartPre") == nil)
    }

    @Test func aUnitWithoutItsContentIsRefused() throws {
        #expect(
            try faults(Self.head + "[X-Martlet]\nFile=a:/a")[0].contains("not part of the unit"))
        #expect(try faults(Self.head + mount([]).unitText + mount([]).unitText)[0].contains("two"))
    }

    @Test(arguments: [
        "[X-Martlet]\nFile=:/a", "[X-Martlet]\nSecret=a:/a", "[X-Service]\nPort=1\nCheck=container",
    ])
    func aPlainUnitCannotHaveWhatNeedsAContainer(options: String) throws {
        #expect(
            try faults("[Service]\nExecStart=a\n" + options)[0].contains("needs a Quadlet file"))
    }

    @Test func theGeneratorGetsMountsAndNoContent() throws {
        var writable = mount(Array("some words\n".utf8), at: "/100% $A")
        writable.isReadOnly = false
        let source = try quadlet(writable.unitText).source(hostPorts: [:])
        #expect(source.contains("/files/\(writable.copyName):/100%% $$A:rw,exec,U\n"))
        #expect(!source.contains("some words") && !source.contains("AttachedFiles"))
    }

    @Test func aWritableCopyGetsAWarning() throws {
        var mount = mount([])
        let warnings = { (mount: FileMount) in
            let (file, name) = (UnitFile(Self.head + mount.unitText), try UnitName("web"))
            return UnitWarnings.all(in: file, UnitSpec(file, of: name), of: name).map(\.message)
        }
        #expect(try warnings(mount) == [])
        mount.isReadOnly = false
        #expect(try warnings(mount).map { $0.contains("is not kept") } == [true])
    }

    @Test func secretsHaveTargets() throws {
        let text = "[X-Martlet]\nSecret=db_password.3:db_password shop.json shop.json:/etc/shop\n"
        let spec = UnitSpec(Self.head + text, of: try UnitName("web"))
        #expect(spec.secrets == ["db_password.3", "shop.json"])
        #expect(spec.secretMounts.prefix(2).map(\.credential) == ["db_password", "shop.json"])
        #expect(try quadlet(text).source(hostPorts: [:]).contains(":/etc/shop:ro\n"))
    }

    @Test(arguments: [".webhook", "a:", "a:..", "a:b/c", "a:/", "a:/run/secrets", "a:x b:x", ":x"])
    func aSecretThatCannotBeProvidedIsRefused(value: String) throws {
        #expect(try faults(Self.head + "[X-Martlet]\nSecret=\(value)").count == 1)
    }
}
