import Testing

/// The house as it stands keeps its rules.
@Suite struct House {
    @Test func importsFollowTheManifestAndTheLayers() {
        expectNone(ImportRule.violations(Tree.sources, manifest: Manifest(Tree.package)))
        expectNone(ImportRule.violations(Manifest(Tree.package)))
    }

    @Test func theManifestIsUnderstood() {
        let targets = Manifest(Tree.package).targets
        #expect(targets.contains { $0.name == "Raft" && $0.imports == ["Base"] })
        let folders = Set(Tree.sources.filter(\.isSwift).map(\.targetName))
        #expect(folders.subtracting(targets.map(\.name)).sorted() == [])
    }

    @Test func targetsOfCommandsCompileInParallel() {
        let targets = Manifest(Tree.package).targets.filter { $0.name.hasSuffix("Commands") }
        #expect(targets.count > 1)
        #expect(targets.flatMap(\.imports).filter { $0.hasSuffix("Commands") } == [])
    }

    @Test func everyLibraryHasAMainFile() {
        expectNone(MainFileRule.violations(Tree.sources))
    }

    @Test func onlyTheHarnessSleeps() {
        // Cases are inputs, as users write them.
        expectNone(SleepRule.violations(Tree.tests.filter { !$0.path.hasPrefix("Tests/Cases/") }))
    }

    @Test func thereIsOneUntil() {
        expectNone(UntilRule.violations(Tree.tests + Tree.files("compose")))
    }

    @Test func everyScenarioIsThere() {
        let pages = Tree.files("Tests/StoreTests/Scenarios.swift")
        #expect(pages.count == 1)
        for page in pages {
            expectNone(ScenarioRule.violations(page, tests: Tree.tests))
        }
    }

    @Test func coresNeverIterateWhatHasNoOrder() {
        let cores = Tree.sources.filter { Layers.cores.contains($0.targetName) }
        expectNone(IterationRule.violations(cores))
    }

    @Test func whatDecidesSaysWhatMustBeSo() {
        expectNone(AssertionRule.violations(Tree.sources))
    }

    @Test func identifiersUseStandardTerms() {
        expectNone(VocabularyRule.violations(Tree.sources + Tree.tests))
    }

    @Test func theLargestTypesDoNotGrow() {
        expectNone(MethodCountRule.violations(Tree.sources))
    }

    @Test(.enabled(if: !Manifest(Tree.package).programs.isEmpty, "there are no programs yet"))
    func servicesAreThePrograms() {
        let programs = Manifest(Tree.package).programs
        expectNone(ServiceRule.violations(units: Tree.files("services"), programs: programs))
    }

    @Test func everyTestIsListedAndEachTierKeepsItsBudget() throws {
        let costs = try #require(Tree.files("compose/costs.txt").first)
        let stages = Tree.files("compose/checks").map { String($0.name.dropFirst("NN-".count)) }
        let tests = CostRule.tests(among: Tree.tests)
        #expect(tests.isSuperset(of: ["Tests/HouseTests", "Tests/Rig/journey.py"]))
        expectNone(
            CostRule.violations(costs, stages: Set(stages), tests: tests) {
                !Tree.paths(below: $0).isEmpty
            })
    }

    @Test func theTopHoldsOnlyWhatBelongsThere() {
        // What git passes over here, and what it does in this clone alone.
        let lists = Tree.files(".gitignore", ".git/info/exclude")
        let ignored = lists.reduce(into: Set()) { $0.formUnion(TopLevelRule.ignored($1)) }
        expectNone(TopLevelRule.violations(Tree.topLevel, ignored: ignored))
    }

    @Test func noFileNamesTheBuildMachine() {
        let all = Tree.files(
            "Package.swift", "Sources", "Tests", "proto", "services", "compose", ".ci", "README.md",
            "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md", ".gitignore", "docs")
        expectNone(WordRule.violations(all))
    }

    private func expectNone(
        _ violations: [String], sourceLocation: SourceLocation = #_sourceLocation
    ) {
        for violation in violations { Issue.record("\(violation)", sourceLocation: sourceLocation) }
    }
}
