import ComposeCommands
import Testing

@Suite struct ComposeArgumentTests {
    @Test(arguments: [
        ("compose -f a -f - -p shop up", "compose up --file a --file - -p shop"),
        (
            "--json compose --host h --profile=x up -fa",
            "--json compose --host h up --profile=x --file=a"
        ),
        ("compose -f a logs -f web", "compose logs --file a -f web"),
        ("compose exec -f a web rm -f b", "compose exec --file a web -- rm -f b"),
        ("compose --progress plain up web", "compose up --progress plain web"),
        ("compose -p up --help", "compose --help"),
    ])
    func optionsMayComeBeforeTheVerb(typed: String, parsed: String) throws {
        let words = Shell.words(typed)
        let start = try #require(words.firstIndex(of: "compose"))
        #expect(
            ComposeArguments.movingOptionsAfterVerb(in: words, at: start) == Shell.words(parsed))
    }

    @Test func convertReadsStandardInputAndNeedsNoCluster() {
        let harness = CommandHarness()
        let file =
            "services: {web: {image: nginx, depends_on: [db]}, db: {image: redis, platform: x}}"
        #expect(
            harness.run(
                Shell.words("compose -f - -p shop convert"), input: Array(file.utf8), atHost: false)
                == 0)
        #expect(harness.out.contains("# 'martlet compose up' starts it after db (started)."))
        #expect(
            harness.err.hasPrefix("martlet: warning: standard input:1: service 'db': 'platform'"))
    }
}
