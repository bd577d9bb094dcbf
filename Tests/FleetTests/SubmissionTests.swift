import Base
import ClusterModel
import Testing
import UnitFiles
import Wire

@testable import Fleet

@Suite struct SubmissionTests {
    private static let service = "[Service]\nExecStart=/bin/true\n"

    private func plan(
        _ method: String, _ path: String, _ body: String = "", in view: ClusterView
    )
        -> FleetPlan
    {
        let request = FleetRequest(
            method: method, target: "/fleet/v1/" + path, contentType: "application/json",
            body: Array(body.utf8))
        return FleetPlan(request, view)
    }

    private func view(_ name: String, _ text: String) -> ClusterView {
        var view = ClusterView()
        view.apply(
            SystemKeys.units + Array(name.utf8),
            DesiredUnitRecord(text: text, target: .launched).encoded)
        return view
    }

    @Test(arguments: ["80 tcpx", "80 tcp # web", "80 http:/ 2000", "80 http:/ ok", "80 dns:"])
    func healthChecksThatCannotRunAreRefusedButStayValidWhenStored(check: String) throws {
        let (text, name) = (Self.service + "[X-Martlet]\nHealth=\(check)\n", try UnitName("web"))
        #expect(UnitSubmission(DesiredUnitRecord(text: text), as: name).faults.map(\.line) == [4])
        var faults: [UnitFault] = []
        _ = UnitSpec(UnitFile(text), of: name, &faults)
        #expect(faults.isEmpty)
    }

    @Test func countedInstancesAreChecked() throws {
        let desired = DesiredUnitRecord(
            text: Self.service + "[X-Martlet]\nCount=100\nPorts=800%i\n")
        let faults = UnitSubmission(desired, as: try UnitName("web@")).faults
        #expect(faults.first?.message.hasPrefix("for 'web@100.service': invalid port") == true)
    }

    @Test func anInvalidServiceSectionIsAWarning() throws {
        let desired = DesiredUnitRecord(text: Self.service + "[X-Service]\nPort=80\nChek=tcp\n")
        let submission = UnitSubmission(desired, as: try UnitName("web"))
        #expect(submission.faults.isEmpty && submission.warnings.map(\.line) == [5])
    }

    @Test(arguments: [
        #"{"desiredState":5}"#, #"{"desiredState":"loaded","options":"x"}"#,
        #"{"desiredState":"loaded","options":{}}"#, #"{"desiredState":"loaded","name":[]}"#,
        #"{"options":[{"section":"X-Martlet","name":"Health","value":"80 tcpx"}]}"#,
        #"{"options":[{"section":"Service","name":"ExecStart","value":"/bin/a \\"}]}"#,
    ])
    func invalidBodiesAreBadRequests(body: String) {
        let view = view("web.service", Self.service)
        guard case .answer(let answer) = plan("PUT", "units/web.service", body, in: view) else {
            Issue.record("it was written")
            return
        }
        #expect(answer.status == 400)
    }

    @Test func twoBackslashesDoNotContinueALine() throws {
        let text = "[Service]\nExecStart=/bin/echo D:\\\\\n\n[X-Fleet]\nMachineMetadata=disk=ssd\n"
        let options = FleetUnitOptions.json(of: text.replacing("\n\n", with: "\n"))
        #expect(options.map { $0["section"]?.text } == ["Service", "X-Fleet"])
        #expect(try FleetUnitOptions.text(options) == text)
    }

    @Test func pagesOfLargeUnitsEndEarlyAndMissNothing() {
        var view = view("w@.service", Self.service + "#" + String(repeating: "x", count: 10_000))
        for number in 1...120 {
            view.apply(
                SystemKeys.pendingReasons + Array("w@\(number).service".utf8), Verdict().encoded)
        }
        var (sizes, names, token) = ([Int](), Set<String?>(), String?.some(""))
        while let next = token,
            case .answer(let page) = plan("GET", "units?nextPageToken=" + next, in: view)
        {
            let units = page.json?["units"]?.items ?? []
            sizes.append(units.count)
            names.formUnion(units.map { $0["name"]?.text })
            token = page.json?["nextPageToken"]?.text
        }
        #expect(sizes == [53, 47, 21] && names.count == 121)
    }

    @Test func aUnitWithoutAFileCanBeDeleted() {
        var view = ClusterView()
        view.apply(
            SystemKeys.report(of: "old.service", by: "m1"), UnitReport(active: "active").encoded)
        let removal = FleetPlan.Change(
            key: SystemKeys.assignments + Array("m1/old.service".utf8),
            value: Assignment(target: .gone).encoded)
        #expect(
            plan("DELETE", "units/old.service", in: view)
                == .write([removal], then: FleetResponse(204)))
    }

    @Test func labelsAreLimited() {
        var mark = MachineMark()
        let accepted = (0..<300).count { mark.setLabel("l\($0)", to: "x") }
        let isReplaced = mark.setLabel("l0", to: "") && mark.setLabel("new", to: "x")
        #expect(
            accepted == ClusterModel.Limits.labels && isReplaced && mark.labels.count == accepted)
    }
}
