import CommandBase
import ComposeCommands
import Testing

@testable import Command

@Suite struct ComposeArgumentTests {
    @Test(arguments: [
        ("compose -f a -f - -p shop up", "compose up --file a --file - -p shop"),
        (
            "--json compose --host h --profile=x up -fa",
            "--json compose --host h up --profile=x --file=a"
        ),
        ("compose -f a rm -fs web", "compose rm --file a -fs web"),
        ("compose -f a logs -f web", "compose logs --file a -f web"),
        ("compose exec -f a web rm -f b", "compose exec --file a web -- rm -f b"),
        ("compose --progress plain up web", "compose up --progress plain web"),
        ("compose -p up --help", "compose --help"),
        (
            "compose exec -Tu root -eA=b -w /x web id -u",
            "compose exec -T -u root -e A=b -w /x web -- id -u"
        ),
        ("compose exec --user=root web id", "compose exec -u root web -- id"),
        ("compose exec --user 33:0 web id", "compose exec -u 33:0 web -- id"),
        ("compose exec --user ann:secret web id", "compose exec --user ann:secret web -- id"),
        ("compose --user ann exec -p shop web", "compose --user ann exec -p shop web --"),
        (
            "compose exec --user ann --password-file p web",
            "compose exec --user ann --password-file p web --"
        ),
        (
            "compose run --rm --entrypoint sh web -c ls",
            "compose run --rm --entrypoint sh web -- -c ls"
        ),
        ("compose run -p80:80 --user a:b web", "compose run --publish 80:80 -u a:b web --"),
        ("compose --ansi never up --quiet-pull --wait-timeout 9", "compose up --timeout 9"),
        ("compose down --timeout 0", "compose down -t 0"),
        ("compose down --timeout 90s", "compose down --timeout 90s"),
        ("compose logs -t --no-color web", "compose logs -t web"),
    ])
    func optionsMayComeBeforeTheVerb(typed: String, parsed: String) throws {
        let words = Shell.words(typed)
        let start = try #require(words.firstIndex(of: "compose"))
        #expect(
            ComposeArguments.movingOptionsAfterVerb(in: words, at: start) == Shell.words(parsed))
    }

    private func parse(_ line: String) throws -> (any Verb)? {
        let nowhere = Terminal.Output(isTerminal: false) { _ in nil }
        let terminal = Terminal(out: nowhere, err: nowhere, input: -1, inputIsTerminal: false)
        return try Command.parse(Shell.words(line), terminal)
    }

    @Test(arguments: [
        "up -d --build --force-recreate --no-deps --wait --wait-timeout 60 -t 5 -y --scale web=3 web",
        "down -v --remove-orphans --timeout=1", "stop -t 1 web", "restart --no-deps web", "start",
        "ps -q web", "ps -a --services --filter status=running", "ps --format json", "ls -a -q",
        "config -q", "config --format json web", "cp -a -L --index 2 web:/a -", "cp - web:/a",
        "build --no-cache --pull --build-arg A=b -q web", "exec -it -e A web",
    ])
    func aScriptForDockerIsUnderstood(line: String) throws {
        #expect(try parse("compose -f shop.yaml " + line) != nil)
    }

    @Test func runLeavesItsCommandAlone() throws {
        let line = "compose run --rm -T --entrypoint= -e A=--b --no-deps web ls --help -p -- -f"
        let run = try #require(try parse(line) as? ComposeRunVerb)
        #expect(run.service == "web" && run.command == ["ls", "--help", "-p", "--", "-f"])
        #expect(run.entrypoint == "" && run.options.env == ["A=--b"] && run.noDeps)
    }

    @Test(arguments: [
        ("run -p 80:80 web", "put -p before 'run'"), ("run -d web", "compose up SERVICE"),
        ("exec -w app web", "must be an absolute path"), ("exec -e =a web", "NAME=VALUE"),
        ("cp a b", "SERVICE:PATH"), ("cp web:/a db:/b", "SERVICE:PATH"),
        ("up --scale web", "SERVICE=COUNT"),
    ])
    func whatCannotWorkIsAUsageError(line: String, message: String) {
        let harness = CommandHarness()
        #expect(harness.run("compose " + line) == 2)
        #expect(harness.err.contains(message), "\(harness.err)")
    }

    private func config(_ options: String, _ file: String) -> (code: Int32, output: String) {
        let harness = CommandHarness()
        let words = Shell.words("compose -f - -p shop config " + options)
        return (harness.run(words, input: Array(file.utf8), atHost: false), harness.out)
    }

    @Test func configPrintsAFileThatMeansTheSame() {
        let file = """
            services:
              web: {image: nginx, ports: ["8080:80"], environment: {A: "$$b", tty: "true"}, depends_on: [db]}
              db: {image: redis, volumes: ["data:/data"], read_only: true}
              seed: {image: seed, profiles: [tools]}
            volumes: {data: }
            """
        let (yaml, json) = (config("", file).output, config("--format json", file).output)
        #expect(config("--format json", yaml) == (0, json), "\(yaml)")
        for part in [#""target":80"#, #""read_only":true"#, #""A":"$$b""#, #""tty":"true""#] {
            #expect(json.contains(part), "\(json)")
        }
        #expect(config("--services", file) == (0, "db\nweb\n"))
        #expect(config("--images seed", file) == (0, "seed\n"))
        #expect(config("--volumes", file) == (0, "data\n"))
        #expect(config("--profiles", file) == (0, "tools\n"))
        #expect(config("-q", file) == (0, ""))
        #expect(config("-q", "services: {web: {}}") == (1, ""))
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
