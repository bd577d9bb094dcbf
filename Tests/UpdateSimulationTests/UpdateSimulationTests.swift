import Testing
import UpdateSimulation

@Suite struct UpdateSimulationTests {
    /// A search begins here, which saves minutes for as long as a seed simulates the same.
    static let promisingSeeds: [RolloutBug: UInt64] = [
        .stalledMemberCounts: 10, .minimumsIgnored: 14, .problemsHidden: 3,
    ]

    @Test(arguments: [UpdateSimulation.Scenario.machine, .rollout])
    func updatesSurvivePowerCuts(scenario: UpdateSimulation.Scenario) {
        let reports = (1...20).map { UpdateSimulation.run(scenario, seed: $0) }
        #expect(reports.compactMap(\.violation) == [])
        for count in [
            \UpdateSimulation.Report.powerCuts, \.confirmations, \.fallbacks,
            \.resumedInstallations,
        ] {
            #expect(reports.contains { $0[keyPath: count] > 0 })
        }
        #expect(reports.contains { $0.triesByBIOS > 0 })
        #expect(UpdateSimulation.run(scenario, seed: 1) == reports[0])
    }

    /// With a multiple of 4 as the seed, the cluster has one machine.
    @Test(arguments: [[UInt64(3), 6], [64, 72, 100]])
    func theApplicationsJudgeAutomaticUpdates(seeds: [UInt64]) {
        let reports = seeds.map { UpdateSimulation.run(.automatic, seed: $0) }
        #expect(reports.compactMap(\.violation) == [])
        #expect(reports.contains { $0.rollbacks > 0 && $0.fallbacks == 0 && $0.completions > 0 })
        #expect(
            seeds.contains {
                UpdateSimulation.run(.automatic, seed: $0, .init(rolloutBug: .problemsHidden))
                    .violation != nil
            })
    }

    @Test(arguments: [[UInt64(3), 6], [64, 72, 100]])
    func theClusterPatchesItself(seeds: [UInt64]) {
        let reports = seeds.map { UpdateSimulation.run(.patches, seed: $0) }
        #expect(reports.compactMap(\.violation) == [])
        #expect(reports.allSatisfy { $0.builds >= 2 })
        #expect(reports.contains { $0.rollbacks > 0 && $0.completions > 0 })
    }

    @Test func theOperatorsRebootEndsAnUpdateWhoseTrialGRUBPassedOverThreeTimes() {
        #expect(UpdateSimulation.run(.machine, seed: 20_270_105_000_155).violation == nil)
    }

    @Test func aFailedDownloadWithoutTheStoreHidesNoFallbackFromTheRollout() {
        #expect(UpdateSimulation.run(.machine, seed: 20_270_105_007_550).violation == nil)
    }

    @Test(arguments: PlantedBug.allCases) func plantedBugsAreFound(bug: PlantedBug) {
        #expect(
            (1...2_000).contains {
                UpdateSimulation.run(.machine, seed: $0, .init(bug: bug)).violation != nil
            })
    }

    @Test(arguments: RolloutBug.allCases) func blindSpotsOfRolloutsAreFound(bug: RolloutBug) {
        let seed = ([Self.promisingSeeds[bug] ?? 1] + (1...300)).first {
            UpdateSimulation.run(.rollout, seed: $0, .init(rolloutBug: bug)).violation != nil
        }
        #expect(seed.map { UpdateSimulation.run(.rollout, seed: $0).violation == nil } == true)
    }

    @Test func aLargeClusterTakesFewWavesAndMovesEachUnitAboutOnce() {
        let report = UpdateSimulation.run(.rollout, seed: 1, .init(machines: 40, isCalm: true))
        #expect(report.violation == nil && report.completions == 1 && report.waves <= 20)
        #expect(report.unitStarts <= report.units * 3 / 2)
    }
}
