import Base
import CloudConfig
import Testing

@Suite struct ProvisionRunTests {
    private let worker = "martlet: {cluster: {role: worker, members: [10.0.0.1], token: t}}"

    private func run(_ mode: ProvisionRun.Mode, _ edit: (inout ProvisionRun) -> Void = { _ in })
        -> ProvisionRun
    {
        var run = ProvisionRun(
            mode, ProvisionState(source: "a", time: "", result: .applied), Inventory())
        edit(&run)
        return run
    }

    private func change(_ run: ProvisionRun, _ body: String = "") -> PlannedChange {
        run.change(to: read(body).draft, on: machine(), values: [:])
    }

    @Test func eachKindOfRunHasItsSteps() {
        let steps = { (run: ProvisionRun) in run.steps(for: change(run, "hostname: birch")) }
        #expect(
            steps(run(.firstBoot) { $0.isNewText = true }) == [
                .recordLastingSettings, .recordChange, .stopDaemons, .retireUnits, .writeFiles,
                .setHostName, .enableUnits, .saveGeneration, .followUp, .recordCompletion,
                .startDaemons, .importKeys,
            ])
        #expect(
            steps(run(.laterBoot)) == [
                .recordChange, .retireUnits, .writeFiles, .enableUnits, .followUp,
                .recordCompletion,
                .startDaemons,
            ])
        #expect(
            steps(run(.manual) { $0.isLive = false }) == [
                .recordChange, .retireUnits, .writeFiles, .enableUnits, .saveGeneration,
                .recordCompletion,
            ])
    }

    @Test func aLaterBootOnlyRestoresUnlessAnAddressChangedOrARunWasKilled() {
        let moved = run(.laterBoot) { $0.state.variables = ["COREOS_PRIVATE_IPV4": "10.0.0.9"] }
        let killed = run(.laterBoot) { $0.inventory.isIncomplete = true }
        let runs = [run(.laterBoot), moved, killed, run(.firstBoot)]
        #expect(runs.map { change($0).isRestoring } == [true, false, false, false])
        #expect(
            moved.values(of: [.privateIPv4], in: Variables(addresses: [])) == moved.state.variables)
    }

    @Test func byHandTheDaemonsStartOnlyForAClusterOrAfterAFailedBoot() {
        let changes = [
            change(run(.manual)), change(run(.manual), worker),
            change(run(.manual) { $0.state.isBootPending = true }), change(run(.firstBoot)),
            change(run(.firstBoot), "coreos: {units: [{name: martlet.target, command: stop}]}"),
        ]
        #expect(changes.map(\.runsDaemons) == [false, true, true, true, false])
    }

    @Test func anApplyAfterAKilledOneRepeatsTheReloads() {
        for isRecovering in [false, true] {
            let apply = run(.manual) { $0.isRecovering = isRecovering }
            let steps = apply.followUps([], for: change(apply), release: "1")
            #expect(steps == (isRecovering ? [.reloadSystemd] : []))
            #expect(apply.restartsJoin(for: change(apply, worker)) == isRecovering)
        }
    }

    @Test func theCABundleIsRebuiltOnlyForAnotherRelease() throws {
        func isRebuilt(builtUnder release: String?, _ body: String) throws -> Bool {
            var boot = run(.laterBoot) { $0.inventory.certificateRelease = release }
            boot.inventory = try Inventory(parsing: Array(boot.inventory.json.line.utf8))
            return boot.followUps([], for: change(boot, body), release: "2") == [
                .updateCertificates
            ]
        }
        let trusting = "write_files: [{path: \(Paths.trustedCertificates)/a.crt}]"
        let releases: [String?] = [nil, "1", "2"]
        #expect(
            try releases.map { try isRebuilt(builtUnder: $0, trusting) } == [true, true, false])
        #expect(try releases.map { try isRebuilt(builtUnder: $0, "") } == [false, true, false])
    }

    @Test func unitsAreEnabledOnceAndDisabledWhenTheyAreDropped() {
        let apply = run(.manual) {
            $0.inventory.enabledUnits = ["a.timer": false, "c.timer": false]
        }
        var planned = change(
            apply, "coreos: {units: [{name: a.timer, enable: true}, {name: b.timer, enable: true}]}"
        )
        planned.compareEnabledUnits(with: apply.inventory) { $0.name == "a.timer" }
        #expect(
            planned.unitsToEnable.map(\.name) == ["b.timer"]
                && planned.unitsToDisable == ["c.timer"])
    }
}
