import Base
import ClusterModel
import Testing
import UnitFiles
import Wire

@testable import Fleet

/// fleet's API, row by row of its manual.
@Suite struct FleetPlans {
    @Test func unitsAreListedWithWhereTheyAre() {
        let view = Fixture.view()
        let page = Fixture.ask(view, "GET", "/fleet/v1/units")
        #expect(page.status == 200)
        let units = page.json?["units"]?.items ?? []
        #expect(
            units.compactMap { $0["name"]?.text } == [
                "idle.service", "web.service", "worker@.service",
            ])
        #expect(units[1]["machineID"]?.text == Fixture.id1)
        #expect(units[1]["desiredState"]?.text == "launched")
        #expect(units[1]["currentState"]?.text == "launched")
        #expect(
            units[1]["options"]
                == .array([Fixture.option("Service", "ExecStart", "/usr/bin/web --quick")]))
        #expect(units[0]["currentState"]?.text == "inactive" && units[0]["machineID"] == nil)
        #expect(Fixture.ask(view, "GET", "/v1-alpha/units") == page)
    }

    @Test(arguments: [
        ("GET", "/fleet/v1/units/web.service", 200), ("GET", "/fleet/v1/units/none.service", 404),
        ("GET", "/fleet/v1/units/web%2Eservice", 200), ("GET", "/fleet/v1/state/web.service", 200),
        ("GET", "/fleet/v1/state/idle.service", 404), ("GET", "/fleet/v1/machines", 200),
        ("GET", "/fleet/v1/discovery", 200), ("GET", "/metrics", 200),
        ("GET", "/fleet/v1/nothing", 404), ("GET", "/nothing", 404), ("GET", "/", 404),
        ("POST", "/fleet/v1/units", 405), ("DELETE", "/fleet/v1/state", 405),
        ("PUT", "/fleet/v1/discovery", 405), ("POST", "/metrics", 405),
        ("DELETE", "/fleet/v1/units/web.service", 204),
        ("DELETE", "/fleet/v1/units/none.service", 404),
        ("GET", "/fleet/v1/units?nextPageToken=nonsense", 400),
        // Of another length of pages.
        ("GET", "/fleet/v1/units?nextPageToken=MgABAA==", 400),
    ])
    func statuses(_ method: String, _ target: String, _ status: Int) {
        let answer = Fixture.ask(Fixture.view(), method, target)
        #expect(answer.status == status)
        guard status >= 400 else { return }
        #expect(answer.json?["error"]?["code"] == .integer(Int64(status)))
        #expect(answer.json?["error"]?["message"]?.text?.isEmpty == false)
        #expect(answer.allowed.isEmpty == (status != 405))
    }

    @Test(arguments: [
        // New, with options; without; without a state.
        ("new.service", #"{"desiredState":"launched","options":[OPTION]}"#, 201),
        ("new.service", #"{"desiredState":"launched"}"#, 409),
        ("new.service", #"{"options":[OPTION]}"#, 201),
        // It is there: other options; the same; only a state; nothing.
        ("web.service", #"{"desiredState":"launched","options":[OPTION]}"#, 201),
        ("web.service", #"{"desiredState":"inactive","options":[SAME]}"#, 204),
        ("web.service", #"{"desiredState":"loaded"}"#, 204),
        ("web.service", #"{"options":[SAME]}"#, 409), ("web.service", "{}", 409),
        // Templates are kept, and not started.
        ("worker@.service", #"{"desiredState":"launched"}"#, 400),
        ("worker@.service", #"{"desiredState":"inactive"}"#, 204),
        ("new@.service", #"{"desiredState":"launched","options":[OPTION]}"#, 400),
        ("worker@3.service", #"{"desiredState":"launched","options":[OPTION]}"#, 201),
        // Wrong in itself.
        ("web.service", #"{"desiredState":"gone"}"#, 400), ("web.service", "{", 400),
        ("web.service", "[]", 400),
        ("web.service", #"{"name":"other.service","desiredState":"loaded"}"#, 400),
        ("web.service", #"{"name":"web.service","desiredState":"loaded"}"#, 204),
        ("..%2F..%2Fx", #"{"options":[OPTION]}"#, 400), ("x.exe", #"{"options":[OPTION]}"#, 400),
        ("new.service", #"{"options":[{"section":"X-Fleet","name":"Globl","value":"true"}]}"#, 400),
        ("new.service", #"{"options":[{"section":"Service","name":"ExecStart"}]}"#, 400),
        (
            "new.service",
            #"{"options":[{"section":"Service","name":"A","value":"1\nExecStart=/bin/sh"}]}"#, 400
        ),
        (
            "new.service",
            #"{"options":[{"section":"Service","name":"A","value":"1\rExecStart=/bin/sh"}]}"#, 400
        ),
        (
            "new.service",
            #"{"options":[{"section":"Service","name":"ExecStart","value":"/bin/a \\\n b"}]}"#, 201
        ),
    ])
    func putting(_ name: String, _ body: String, _ status: Int) {
        let option = Fixture.option("Service", "ExecStart", "/usr/bin/other").line
        let same = Fixture.option("Service", "ExecStart", "/usr/bin/web --quick").line
        let text = body.replacing("OPTION", with: option).replacing("SAME", with: same)
        let answer = Fixture.ask(Fixture.view(), "PUT", "/fleet/v1/units/\(name)", text)
        #expect(answer.status == status)
    }

    @Test func aPutKeepsWhatItDoesNotSpeakOf() throws {
        let plan = Fixture.plan(
            Fixture.view(), "PUT", "/fleet/v1/units/web.service", #"{"desiredState":"loaded"}"#)
        guard case .write(let changes, _) = plan, let value = changes[0].value else {
            throw Missing()
        }
        let desired = try DesiredUnitRecord(decoding: value.span)
        #expect(desired.text == Fixture.web && desired.target == .loaded && desired.restarts == 7)
        #expect(changes[0].key == SystemKeys.units + Array("web.service".utf8))
    }

    @Test func onlyJSONIsTaken() {
        let request = FleetRequest(
            method: "PUT", target: "/fleet/v1/units/web.service", contentType: "text/plain",
            body: Array(#"{"desiredState":"loaded"}"#.utf8))
        #expect(Fixture.answer(FleetPlan(request, Fixture.view())).status == 415)
    }

    @Test func longListsComeInPages() {
        var view = Fixture.view()
        for number in 1...197 { Fixture.note(&view, unit: "u\(number).service", Fixture.web) }
        var names: [String] = []
        var sizes: [Int] = []
        var token: String?
        repeat {
            let query = token.map { "?nextPageToken=\($0)" } ?? ""
            let page = Fixture.ask(view, "GET", "/fleet/v1/units\(query)")
            let units = page.json?["units"]?.items ?? []
            names += units.compactMap { $0["name"]?.text }
            sizes.append(units.count)
            token = page.json?["nextPageToken"]?.text
        } while token != nil
        // No empty page follows a full one.
        #expect(sizes == [100, 100] && Set(names).count == 200)
    }

    @Test func statesAreFiltered() {
        let view = Fixture.view()
        func names(_ query: String) -> [String] {
            let page = Fixture.ask(view, "GET", "/fleet/v1/state\(query)")
            return (page.json?["states"]?.items ?? []).map {
                "\($0["name"]?.text ?? "") \($0["machineID"]?.text?.prefix(2) ?? "")"
            }
        }
        #expect(names("") == ["log.service 11", "log.service 22", "web.service 11"])
        #expect(names("?machineID=\(Fixture.id2)") == ["log.service 22"])
        #expect(names("?unitName=web.service") == ["web.service 11"])
        #expect(names("?unitName=web.service&machineID=\(Fixture.id2)") == [])
        let web = Fixture.ask(view, "GET", "/fleet/v1/state/web.service").json
        #expect(web?["systemdActiveState"]?.text == "active")
        #expect(web?["systemdSubState"]?.text == "running")
        #expect(web?["systemdLoadState"]?.text == "loaded")
    }

    @Test func metadataIsChanged() {
        var view = Fixture.view()
        func metadata(_ body: String) -> String {
            let plan = Fixture.plan(view, "PATCH", "/fleet/v1/machines", body)
            if case .write(let changes, _) = plan {
                for change in changes { view.apply(change.key, change.value) }
            }
            let now = view.entity(machine: "m1")?["metadata"]?.line ?? ""
            return "\(Fixture.answer(plan).status) \(now)"
        }
        func change(_ verb: String, _ name: String, _ value: String = "") -> String {
            #"[{"op":"\#(verb)","path":"/\#(Fixture.id1)/metadata/\#(name)"\#(value)}]"#
        }
        let added = metadata(change("add", "disk", #","value":"ssd""#))
        #expect(added == #"204 {"zone":"north","disk":"ssd"}"#)
        // As fleet's program wanted it, though its manual did not say so.
        let replaced = metadata(change("replace", "zone", #","value":{"value":"south"}"#))
        #expect(replaced == #"204 {"disk":"ssd","zone":"south"}"#)
        // What the machine says itself is hidden, too.
        #expect(metadata(change("remove", "zone")) == #"204 {"disk":"ssd"}"#)
        for wrong in [
            change("move", "zone"), change("add", "zone"), "{}",
            #"[{"op":"remove","path":"/nobody/metadata/x"}]"#, #"[{"op":"remove","path":"/x"}]"#,
        ] {
            #expect(metadata(wrong).hasPrefix("400 "))
        }
        #expect(metadata("[]").hasPrefix("204 "))
    }

    @Test func aStoreThatIsAwayIsNamed() {
        let answer = FleetResponse.unavailable("no leader")
        #expect(answer.status == 503)
        #expect(answer.json?["error"]?["message"]?.text?.contains("no leader") == true)
    }

    @Test func metricsCountUnits() {
        let text = Fixture.ask(Fixture.view(), "GET", "/metrics").text ?? ""
        #expect(text.contains("martlet_scheduler_machines 2\n"))
        #expect(text.contains("\nmartlet_scheduler_units_waiting 0\n"))
        #expect(text.contains("# TYPE martlet_scheduler_units gauge\n"))
        #expect(text.contains("martlet_scheduler_units{state=\"active\"} 3\n"))
    }

    /// The fuzzer's property, on bytes near to what is sound; Tests/Fuzz goes further.
    @Test func strangersBreakNothing() {
        var generator = SeededGenerator(seed: 1, name: "fleet")
        let seeds = [
            "1/fleet/v1/units/web.service\n" + #"{"desiredState":"loaded","options":[OPTION]}"#,
            "2/fleet/v1/machines\n" + #"[{"op":"add","path":"/m1/metadata/disk","value":"ssd"}]"#,
            "0/fleet/v1/state?unitName=a&machineID=b",
            "[Service]\nExecStart=/bin/a \\\n b\n[X]\nA=1",
        ].map {
            $0.replacing("OPTION", with: Fixture.option("Service", "ExecStart", "/bin/b").line)
        }
        for _ in 0..<2_000 {
            var bytes = Array(seeds[Int(generator.below(4))].utf8)
            for _ in 0..<generator.below(4) {
                bytes[Int(generator.below(UInt64(bytes.count)))] = UInt8(generator.below(256))
            }
            FleetProperty.check(bytes)
        }
    }
}

private struct Missing: Error {}

/// Two machines, a unit on one of them, one on both, one nowhere, and a template.
private enum Fixture {
    static let id1 = String(repeating: "1", count: 32)
    static let id2 = String(repeating: "2", count: 32)
    static let web = "[Service]\nExecStart=/usr/bin/web --quick\n"

    static func note(
        _ view: inout ClusterView, unit: String, _ text: String, _ target: UnitTarget = .inactive
    ) {
        let desired = DesiredUnitRecord(text: text, target: target, restarts: 7)
        view.apply(SystemKeys.units + Array(unit.utf8), desired.encoded)
    }

    static func view() -> ClusterView {
        var view = ClusterView()
        for (name, id) in [("m1", id1), ("m2", id2)] {
            let labels = name == "m1" ? [MachineLabel(name: "zone", value: "north")] : []
            let record = MachineRecord(id: id, address: "10.0.0.1", labels: labels)
            view.apply(SystemKeys.machines + Array(name.utf8), record.encoded)
        }
        note(&view, unit: "web.service", web, .launched)
        note(&view, unit: "idle.service", web)
        note(&view, unit: "worker@.service", web)
        for (unit, machine) in [("web", "m1"), ("log", "m1"), ("log", "m2")] {
            view.apply(
                SystemKeys.assignments + Array("\(machine)/\(unit).service".utf8),
                Assignment(text: web, target: .running).encoded)
            view.apply(
                SystemKeys.report(of: "\(unit).service", by: machine),
                UnitReport(active: "active", sub: "running", hash: 5).encoded)
        }
        return view
    }

    static func option(_ section: String, _ name: String, _ value: String) -> JSON {
        .object([
            .init("name", .string(name)), .init("section", .string(section)),
            .init("value", .string(value)),
        ])
    }

    static func plan(
        _ view: ClusterView, _ method: String, _ target: String, _ body: String = ""
    ) -> FleetPlan {
        FleetPlan(
            FleetRequest(
                method: method, target: target, contentType: "application/json",
                body: Array(body.utf8)), view)
    }

    static func answer(_ plan: FleetPlan) -> FleetResponse {
        switch plan {
        case .answer(let answer), .write(_, then: let answer): answer
        }
    }

    static func ask(
        _ view: ClusterView, _ method: String, _ target: String, _ body: String = ""
    ) -> FleetResponse {
        answer(plan(view, method, target, body))
    }
}
