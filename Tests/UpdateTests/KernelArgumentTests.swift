import BootSlots
import Testing

@Suite struct KernelArgumentTests {
    private static let withArguments = "root=1 martlet.added=1 nosmt"

    private func plan(_ text: String, on machine: MachineModel) throws -> [DiskStep] {
        machine.table.planArguments(
            try KernelArguments(parsing: text), image: KernelImage(commandLine: "root=1"))
    }

    private func staged() throws -> MachineModel {
        var machine = MachineModel([("martlet-a.conf", "1", 1)])
        machine.perform(try plan("nosmt", on: machine))
        return machine
    }

    private func confirmed() throws -> MachineModel {
        var machine = try staged()
        machine.reboot()
        machine.perform(machine.table.planConfirm())
        return machine
    }

    @Test func commentsAndLineEndsAreSkipped() throws {
        let text = "\u{FEFF}# It's a comment.\r\n url=http://h/?secret\tb\r\n\nc"
        let arguments = try KernelArguments(parsing: text)
        #expect(
            arguments
                == KernelArguments(commandLine: "x martlet.added=3 url=http://h/?secret b c y\n"))
        #expect(arguments.description == "url, b, c")
        #expect(bootViolation(Array(text.utf8)) == nil)
    }

    @Test(arguments: [
        "a=\"b c\"", "a='b'", "a\\b", "é", "a\0", "a --", "panic=0", "martlet.verity=1",
        "martlet.slot=b",
        "martlet.added=1", String(repeating: "a", count: 1_025),
    ])
    func invalidArgumentsAreRefused(text: String) {
        #expect(throws: KernelArguments.Invalid.self) { try KernelArguments(parsing: text) }
    }

    @Test func unconfirmedArgumentsGetOneBoot() throws {
        var machine = try staged()
        #expect(!machine.table.isTrialBoot && machine.table.state(of: .a) == .good)
        machine.reboot()
        #expect(machine.commandLine == Self.withArguments)
        #expect(machine.table.isTrialBoot && machine.table.canRevertTrial)
        #expect(BootFailure.latest(recorded: nil, in: machine.table) == nil)
        let failure = try #require(BootFailure(in: machine.table, reason: "no store", log: []))
        machine.perform(machine.table.planMarkBad())
        machine.reboot()
        #expect(machine.commandLine == "" && !machine.table.isTrialBoot)
        #expect(BootFailure.latest(recorded: failure, in: machine.table) == failure)
        #expect(
            BootFailure.latest(recorded: nil, in: machine.table)?.reason.contains("(nosmt)") == true
        )
        #expect(try plan("nosmt", on: machine) == [])
        #expect(try plan("other", on: machine).first == .removeEntry("martlet-a+0-1.conf"))
    }

    @Test func confirmedArgumentsSurviveAnUpdateAndARollback() throws {
        var machine = try confirmed()
        #expect(Array(machine.durable.entries.keys) == ["martlet-a.conf"])
        #expect(try plan("nosmt", on: machine) == [])
        machine.perform(
            try machine.planInstall(of: "2", image: KernelImage(commandLine: "root=2")),
            release: "2")
        machine.reboot()
        #expect(machine.running == .b && machine.commandLine == "root=2 martlet.added=1 nosmt")
        machine.perform(try machine.table.planRollback())
        machine.reboot()
        #expect(machine.running == .a && machine.commandLine == Self.withArguments)
    }

    @Test func removingArgumentsIsATrialToo() throws {
        var machine = try confirmed()
        machine.perform(try plan("", on: machine))
        machine.reboot()
        #expect(machine.commandLine == "" && machine.table.isTrialBoot)
        machine.reboot()
        #expect(machine.commandLine == Self.withArguments && !machine.table.isTrialBoot)
    }

    @Test func untriedArgumentsWaitBehindAnUpdate() throws {
        var machine = try staged()
        machine.perform(
            try machine.planInstall(of: "2", image: KernelImage(commandLine: "root=2")),
            release: "2")
        #expect(machine.durable.entries.keys.sorted() == ["martlet-a.conf", "martlet-b+3.conf"])
        #expect(try plan("nosmt", on: machine) == [])
        machine.reboot()
        #expect(machine.running == .b && machine.commandLine == "")
    }

    @Test func aReleaseThatWouldLoseThemIsRefused() throws {
        let machine = try confirmed()
        #expect(throws: SlotTable.Refusal.takesNoArguments(release: "0")) {
            try machine.planInstall(of: "0", image: nil)
        }
    }

    @Test func noPowerCutMakesUntriedArgumentsPermanent() throws {
        var machine = try confirmed()
        for text in ["wrong", "worse"] {
            for step in try plan(text, on: machine) {
                machine.perform([step])
                for var cut in machine.powerCuts {
                    let releases = [cut.reboot(), cut.reboot()]
                    #expect(releases == ["1", "1"] && cut.commandLine == Self.withArguments)
                }
            }
        }
    }
}
