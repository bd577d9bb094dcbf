import Testing

/// The house as it stands keeps its rules.
@Suite struct House {
    @Test func importsFollowTheManifestAndTheLayers() {
        expectNone(ImportRule.complaints(Tree.sources, manifest: Manifest(Tree.package)))
        expectNone(ImportRule.complaints(Manifest(Tree.package)))
    }

    @Test func theManifestIsUnderstood() {
        let targets = Manifest(Tree.package).targets
        #expect(targets.contains { $0.name == "Raft" && $0.imports == ["Base"] })
        let folders = Set(Tree.sources.filter(\.isSwift).map(\.room))
        #expect(folders.subtracting(targets.map(\.name)).sorted() == [])
    }

    @Test func everyRoomHasAFrontDoor() {
        expectNone(FrontDoorRule.complaints(Tree.sources))
    }

    @Test func testsNeverSleep() { expectNone(SleepRule.complaints(Tree.tests)) }

    @Test func everyScenarioIsThere() {
        let pages = Tree.files("Tests/StoreTests/Scenarios.swift")
        #expect(pages.count == 1)
        for page in pages {
            expectNone(ScenarioRule.complaints(page, tests: Tree.tests))
        }
    }

    @Test func coresNeverIterateWhatHasNoOrder() {
        let cores = Tree.sources.filter { Layers.cores.contains($0.room) }
        expectNone(IterationRule.complaints(cores))
    }

    @Test func whatDecidesSaysWhatMustBeSo() {
        expectNone(AssertionRule.complaints(Tree.sources))
    }

    @Test(.enabled(if: !Manifest(Tree.package).programs.isEmpty, "there are no programs yet"))
    func servicesAreThePrograms() {
        let programs = Manifest(Tree.package).programs
        expectNone(ServiceRule.complaints(units: Tree.files("services"), programs: programs))
    }

    @Test func theTopHoldsOnlyWhatBelongsThere() {
        // What git passes over here, and what it does in this clone alone.
        let lists = Tree.files(".gitignore", ".git/info/exclude")
        let ignored = lists.reduce(into: Set()) { $0.formUnion(TopLevelRule.ignored($1)) }
        expectNone(TopLevelRule.complaints(Tree.topLevel, ignored: ignored))
    }

    @Test func nothingTellsOfTheDesk() {
        let all = Tree.files(
            "Package.swift", "Sources", "Tests", "proto", "services", "compose", ".ci", "README.md",
            "CHANGELOG.md", ".gitignore", "docs")
        expectNone(WordRule.complaints(all))
    }

    private func expectNone(
        _ complaints: [String], sourceLocation: SourceLocation = #_sourceLocation
    ) {
        for complaint in complaints { Issue.record("\(complaint)", sourceLocation: sourceLocation) }
    }
}
