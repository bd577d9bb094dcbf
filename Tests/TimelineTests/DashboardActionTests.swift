import Base
import ClusterModel
import Dashboard
import OmahaServer
import Testing

@Suite struct DashboardActionTests {
    private func parse(_ name: String, _ body: String) throws -> DashboardAction {
        try DashboardAction(
            name, JSON(parsing: Array(body.utf8)), files: ["a", "a.from-1", "b"], in: "/files")
    }

    @Test func aRolloutTakesTheDeltasOfItsFile() throws {
        guard case .start(let rollout) = try parse("rollout", #"{"file": "a", "now": true}"#) else {
            Issue.record("not a rollout")
            return
        }
        #expect(rollout.paths == ["/files/a", "/files/a.from-1"])
        #expect(rollout.ignoresWindows && !rollout.allowsDowngrade)
    }

    @Test func emptyFieldsKeepTheirSettings() throws {
        let action = try parse("set-group", #"{"group": "web", "stages": "", "max-failures": "5"}"#)
        let edit = ApplicationEdit.setGroup("web", channel: nil, stages: nil, maxFailures: 5)
        #expect(action == .edit(edit, application: "martlet"))
    }

    @Test(arguments: [
        ("plan", "{}", 400), ("plan", #"{"file": "absent"}"#, 404), ("unknown", "{}", 404),
        ("set-group", #"{"group": "web", "max-failures": "many"}"#, 409),
        ("set-channel", #"{"channel": "a/b", "version": "2"}"#, 409),
    ])
    func badRequestsAreRefused(name: String, body: String, status: Int) {
        let refusal = #expect(throws: Refusal.self) { try parse(name, body) }
        #expect(refusal?.status == status)
    }

    @Test func aProjectsActionsTakeTheFieldsOfAForm() throws {
        let parse = { (name: String, text: String) in
            try ProjectAction(name, JSON(parsing: Array(text.utf8)))
        }
        #expect(
            try parse("scale", #"{"service":"web","replicas":"3"}"#)
                == .scale(service: "web", replicas: 3))
        #expect(try parse("restart", "{}") == .restart(service: nil))
        for (name, text) in [
            ("scale", #"{"service":"web","replicas":-1}"#), ("rollback", "{}"), ("edit", "{}"),
        ] {
            #expect(throws: Refusal.self) { try parse(name, text) }
        }
        #expect(ProjectAction.pattern(finding: #"a.1 (é\E"#) == #"(?i)a\.1\ \(é\\E"#)
    }
}
