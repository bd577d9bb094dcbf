import Testing
import UpdateSimulation

@Suite struct UpdateSimulationTests {
    @Test(arguments: UpdateSimulation.Scenario.allCases)
    func updatesSurvivePowerCuts(scenario: UpdateSimulation.Scenario) {
        let reports = (1...20).map { UpdateSimulation.run(scenario, seed: $0) }
        #expect(reports.compactMap(\.violation) == [])
        for count in [
            \UpdateSimulation.Report.powerCuts, \.confirmations, \.fallbacks,
            \.resumedInstallations,
        ] {
            #expect(reports.contains { $0[keyPath: count] > 0 })
        }
        #expect(UpdateSimulation.run(scenario, seed: 1) == reports[0])
    }

    @Test(arguments: PlantedBug.allCases) func plantedBugsAreFound(bug: PlantedBug) {
        #expect(
            (1...2_000).contains {
                UpdateSimulation.run(.machine, seed: $0, bug: bug).violation != nil
            })
    }
}
