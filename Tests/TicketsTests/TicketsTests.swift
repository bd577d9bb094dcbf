import Base
import Testing
import UnitFiles
import Wire

@testable import Tickets

struct TicketsTests {
    private func unit(_ name: String) -> UnitName { try! UnitName(name) }

    @Test func aKeySaysWhatItsTicketIsFor() {
        let errands: [(Ticket.Purpose, String)] = [
            (.journal(unit("web@1")), "journal/web@1.service/m1"),
            (.exec(unit("web")), "exec/web.service/m1"), (.shell, "shell/m1"),
            (.execOnHost(unit("web")), "shell/m1/web.service"), (.pull("shop"), "exec/shop:/m1"),
            (.pull(""), "exec/:/m1"),
        ]
        for (errand, path) in errands {
            let ticket = Ticket(errand, on: "m1", 1, 2)
            let id = "00000000000000010000000000000002"
            #expect(ticket.key == SystemKeys.key("calls/\(path)/\(id)"))
            #expect(Ticket(key: ticket.key) == ticket)
        }
    }

    @Test(arguments: [
        "", "shell", "shell/m1", "shell/m1/", "shell//1", "shell/m1/x/1", "exec/web/m1/1",
        "exec/web.service/1", "exec/../m1/1", "journal/web.service/m1/1/2", "sh/m1/1",
        "shell/" + String(repeating: "m", count: 600) + "/1",
    ])
    func whatIsNoTicketOpensNothing(_ path: String) {
        #expect(Ticket(key: SystemKeys.key("calls/" + path)) == nil)
    }

    @Test func onlyAContainerToolMayLeaveTheContainer() {
        let plain = UnitFile("[Service]\nExecStart=podman run box\n")
        func probe(_ command: [String], _ file: UnitFile) -> [String]? {
            ContainerToolProbe(command, in: unit("box"), file)?.arguments
        }
        #expect(probe(["podman", "rm", "box"], plain) == ["podman", "--version"])
        #expect(probe(["/usr/bin/docker", "ps"], plain) == ["/usr/bin/docker", "--version"])
        for command in [[], [""], ["rm", "-r", "/data"], ["sh", "-c", "podman ps"]] {
            #expect(probe(command, plain) == nil)
        }
        #expect(probe(["podman", "ps"], UnitFile("[Container]\nImage=box\n")) == nil)
    }

    @Test(arguments: [
        (255, "executable file `podman` not found in $PATH: No such file or directory", true),
        (255, "exec failed: stat /usr/bin/podman: no such file or directory", true),
        (127, "martlet: \(ContainerProcess.MissingProgram.message("podman"))\n", true),
        (127, "martlet: \(ContainerProcess.MissingProgram.message("crun"))\n", false),
        (255, "the container is not running", false), (127, "libc.so.6: not found", false),
        (0, "", false),
    ])
    func aToolIsMissingOnlyIfItsMachineSaysSo(code: Int, errors: String, isMissing: Bool) {
        let probe = ContainerToolProbe(["podman"], in: unit("box"), UnitFile(""))
        #expect(probe?.isMissing(code: UInt32(code), errors: errors) == isMissing)
    }

    @Test func keysOfUsersAreNoTickets() {
        #expect(Ticket(key: Array("calls/shell/m1/1".utf8)) == nil)
        #expect(Ticket(key: SystemKeys.tickets + [0xFF, 0x2F, 0x61, 0x2F, 0x62]) == nil)
    }

    @Test func onlyTheWholeSecretOpens() {
        let secret = [UInt8](1...32)
        let ticket = CallTicket(secret: secret)
        #expect(ticket.opens(with: secret))
        for wrong in [[], Array(secret.dropLast()), secret + [0], secret.reversed()] {
            #expect(!ticket.opens(with: wrong))
        }
        #expect(!CallTicket().opens(with: []), "a ticket without a secret is nobody's")
    }

    @Test func commandsHaveTheirBounds() {
        func fault(_ arguments: [String], _ terminal: String = "") -> String? {
            CallTicket(arguments: arguments, terminal: terminal).fault
        }
        #expect(fault([]) == nil)
        #expect(fault(["sh", "-c", ""], "xterm-256color") == nil)
        #expect(fault([""]) != nil)
        #expect(fault(["a\0b"]) != nil)
        #expect(fault(["ls"], "x y") != nil)
        #expect(fault(["ls"], "x=y") != nil)
        #expect(fault([String](repeating: "a", count: 1_025)) != nil)
        #expect(fault([String(repeating: "a", count: 100_000)]) != nil)
    }

    @Test func aJournalIsAskedForByOneUnit() {
        let ticket = CallTicket(lines: 5, follow: true, sinceUs: 1_700_000_000_000_042)
        #expect(
            ticket.journal(of: unit("web"), isUsers: false) == [
                "--quiet", "--no-pager", "--lines=5", "--output=short", "--unit=web.service",
                "--follow", "--since=@1700000000.000042",
            ])
        #expect(
            CallTicket(lines: .max, json: true).journal(of: unit("web"), isUsers: true) == [
                "--quiet", "--no-pager", "--lines=100000", "--output=json",
                "--user-unit=web.service",
            ])
    }

    /// What each piece of input comes to, by the milliseconds at which it came.
    private func detached(_ pieces: [(at: UInt64, bytes: [UInt8])]) -> [Bool] {
        var detachment = DetachSequence()
        return pieces.map { piece in
            detachment.feed(piece.bytes, at: .zero + .milliseconds(piece.at))
        }
    }

    @Test func threeQuickKeysDetach() {
        let key = DetachSequence.key
        #expect(detached([(5, [0x61, key, key, key])]) == [true])
        #expect(detached([(5, [key]), (500, [key]), (900, [key])]) == [false, false, true])
        // Too late: it counts anew.
        #expect(
            detached([(5, [key, key]), (2_000, [key]), (2_100, [key, key])]) == [
                false, false, true,
            ])
        #expect(detached([(5, [key, key, 0x61, key])]) == [false])
    }
}
