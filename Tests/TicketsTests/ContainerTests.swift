import Base
import Testing
import Tickets
import UnitFiles
import Wire

@Suite struct ContainerTests {
    private static let own = """
        {"args":["serve"],"cwd":"/app","env":["A=1","HOME=/home/app"],"user":{"uid":7,"gid":7},
         "noNewPrivileges":true,"capabilities":{"bounding":["CAP_CHOWN"],"ambient":["CAP_CHOWN"]}}
        """
    private static let files = [
        "/etc/passwd": "root:x:0:0::/root:/bin/sh\napp:x:7:8::/home/app:/bin/sh\n",
        "/etc/group": "app:x:8:\nstaff:x:50:ann,app\n",
    ]

    private func process(_ ticket: CallTicket) throws -> JSON {
        try ContainerProcess(JSON(parsing: Array(Self.own.utf8)), command: ["id"], ticket) {
            Self.files[$0] ?? ""
        }.json
    }

    @Test(arguments: [
        ("tool", "", ""), ("./tool", "/bin", ""), ("/proc/self/exe", "", ""),
        ("none", "", "MissingProgram()"), ("./tool", "", "MissingProgram()"),
        ("/bin", "", "MissingProgram()"), ("notes", "", "'notes' is not executable"),
        ("tool", "/none", "it has no directory '/none'"),
    ])
    func whatCannotStartIsNamed(program: String, directory: String, fault: String) throws {
        let modes: [String: UInt32] = [
            "/app": 0o040755, "/bin": 0o040755, "/sbin/tool": 0o100644, "/bin/tool": 0o100755,
            "/bin/./tool": 0o100755, "/bin/notes": 0o100644,
        ]
        let ticket = CallTicket(directory: directory, environment: ["PATH=/sbin:/bin"])
        let process = try ContainerProcess(
            JSON(parsing: Array(Self.own.utf8)), command: [program], ticket
        ) { _ in "" }
        var found = ""
        do { try process.checkStart { modes[$0] } } catch { found = "\(error)" }
        #expect(found == fault)
    }

    @Test func aCommandHasTheContainersSettings() throws {
        let plain = try process(CallTicket())
        #expect(plain["cwd"]?.text == "/app" && plain["args"]?.line == #"["id"]"#)
        #expect(plain["user"]?["uid"]?.integer == 7 && plain["noNewPrivileges"]?.isTrue == true)
        let changed = try process(
            CallTicket(terminal: "vt100", directory: "/x", environment: ["A=2"]))
        #expect(changed["env"]?.line == #"["HOME=/home/app","TERM=vt100","A=2"]"#)
        #expect(changed["cwd"]?.text == "/x" && changed["terminal"]?.isTrue == true)
    }

    @Test(arguments: [
        ("root", 0, "[0]", "/root"), ("app", 7, "[8,50]", "/home/app"),
        ("7:staff", 7, "[50]", "/home/app"), ("1234", 1234, "[0]", "/"),
        (":50", 0, "[50]", "/root"),
    ])
    func aUserIsLookedUpInTheContainer(user: String, id: Int, groups: String, home: String) throws {
        let json = try process(CallTicket(user: user))
        #expect(json["user"]?["uid"]?.integer == Int64(id))
        #expect(json["user"]?["additionalGids"]?.line == groups)
        #expect(json["env"]?.items?.last?.text == "HOME=\(home)")
        #expect((json["capabilities"]?["effective"] != nil) == (id == 0))
        #expect(json["capabilities"]?["ambient"] == nil)
    }

    @Test(arguments: ["nobody", "app:nogroup", "-1"])
    func anUnknownUserIsRefused(user: String) {
        #expect(throws: ContainerProcess.Fault.self) { try process(CallTicket(user: user)) }
    }

    @Test func aContainersTicketNeedsThePermissionForExec() throws {
        let ticket = Ticket(.container(try UnitName("shop:web"), .read), on: "m1", 1, 2)
        #expect(ticket.key.starts(with: SystemKeys.tickets + "exec/shop:web.service/m1/".utf8))
        #expect(Ticket(key: ticket.key) == ticket)
        #expect(Ticket(key: SystemKeys.tickets + "exec/web.service/m1/other/1".utf8) == nil)
    }

    @Test(
        arguments: [
            ("a/f file /x/g missing", "/x g"), ("f file g file", ". g"),
            ("a/f file /x directory", "/x f"),
            ("f file /g missing", "/ g"), ("f file /x/ missing", nil),
            ("f missing /x directory", nil),
            ("a/d directory /x/e/ missing", "/x e"), ("a/d/ directory /x directory", "/x d"),
            ("d/. directory /x directory", "/x *"), ("/ directory x directory", "x *"),
            ("d directory /f file", nil), ("f file /dev/null special", nil),
        ] as [(String, String?)])
    func aCopyGoesWhereDockerPutsIt(question: String, answer: String?) {
        let words = question.split(separator: " ").map(String.init)
        let copy = try? FileCopy(
            words[0], PathKind(rawValue: words[1])!, to: words[2], PathKind(rawValue: words[3])!)
        #expect(copy.map { "\($0.directory) \($0.name ?? "*")" } == answer)
    }

    @Test func unreadPaddingIsNoFailure() {
        let (pipe, full) = ("io: read/write on closed pipe", "copying to container: no space left")
        let failure = { FileCopy.failure(code: 125, message: $0) }
        #expect(failure("Error: 1 error occurred:; \\t* \(pipe)") == nil)
        #expect(failure("Error: 1 error occurred:; \\t* \(full)") == full)
        #expect(failure("Error: 2 errors occurred:; \\t* \(pipe); \\t* \(full)") != nil)
        #expect(failure("") == "" && FileCopy.failure(code: 0, message: "a warning") == nil)
    }
}
