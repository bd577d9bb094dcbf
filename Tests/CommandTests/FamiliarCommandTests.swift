import ArgumentParser
import CommandBase
import ComposeCommands
import Testing

@testable import ClusterQueries
@testable import Command
@testable import UnitCommands

/// Commands and spellings that users know from etcdctl, fleetctl, systemctl and kubectl.
@Suite struct FamiliarCommandTests {
    private func parse(_ line: String) throws -> any Verb {
        let output = Terminal.Output(isTerminal: false) { _ in nil }
        let terminal = Terminal(out: output, err: output, input: -1, inputIsTerminal: false)
        return try #require(try Command.parse(Shell.words(line), terminal))
    }

    @Test(arguments: [
        ("store user rm a", "delete"), ("journal web", "journal"), ("unit logs web", "journal"),
        ("list-units", "list"), ("unit list-units", "list"), ("list-machines", "list"),
        ("list-unit-files", "list-files"), ("unit list-unit-files", "list-files"),
        ("snapshot save f", "backup"), ("store snapshot save f", "backup"),
        ("snapshot restore f --data-dir d", "restore"), ("snapshot status f", "verify"),
        ("store snapshot restore f --data-dir d", "restore"), ("store snapshot status f", "verify"),
        ("store del a --prefix", "delete"), ("store compaction 3", "compact"),
        ("store lease timetolive 1", "time-to-live"), ("store move-leader a", "move"),
        ("endpoint health", "status"), ("endpoint status", "status"), ("cluster-health", "status"),
        ("unit rollback web", "revert"), ("store leader transfer a", "move"),
        ("store endpoint health", "status"), ("store endpoint status", "status"),
    ])
    func aSynonymIsOurCommand(line: String, name: String) throws {
        #expect(type(of: try parse(line))._commandName == name)
    }

    @Test func synonymsKeepOptionsAndArguments() throws {
        #expect(try parse("list-units") is UnitListVerb)
        #expect(try parse("list-machines") is MachineListVerb)
        let logs = try #require(
            try parse("--host logs unit --json logs -f logs") as? UnitJournalVerb)
        #expect(
            logs.globalOptions.host == "logs" && logs.globalOptions.json
                && logs.options.selection.follow
                && logs.unit == "logs")
        let stage = CommandHarness()
        #expect(stage.run("store put del logs") == 0)
        #expect(stage.run("store get del") == 0 && stage.out == "logs\n")
        #expect(stage.run("store del del") == 0)
        #expect(stage.run("store get del") == 1)
    }

    @Test func aSynonymHasOurHelp() {
        let stage = CommandHarness()
        for words in [["journal", "--help"], ["help", "journal"]] {
            #expect(stage.run(words, atHost: false) == 0)
            #expect(stage.out.contains("USAGE: martlet unit journal "))
        }
    }

    @Test(arguments: [
        ("get pods -A", "unit list"), ("get nodes", "machine list"), ("get svc", "service list"),
        ("get a", "store get"), ("describe pod web", "unit status"), ("describe", "unit status"),
        ("describe node m1", "machine show"), ("unit rollout status", "rollout"),
        ("rollout undo web", "unit revert"), ("defrag", "store compact"),
        ("store defrag", "store compact"), ("ssh m1", "machine shell"),
        ("snapshot", "store backup"), ("endpoint hashkv", "store digest"),
        ("put a 1", "store put"), ("start web", "unit start"), ("member list", "store member"),
    ])
    func aDifferentCommandPointsToOurs(line: String, ours: String) {
        let stage = CommandHarness()
        #expect(stage.run(line) == 2)
        #expect(stage.out.isEmpty && stage.err.hasPrefix("martlet: unknown command 'martlet "))
        #expect(stage.err.contains("'martlet \(ours)'"))
    }

    @Test(arguments: [
        ("store get a --rev 3", "Use --revision"), ("status --endpoints a:1", "Use --host"),
        ("store get --prefix a", "store range --prefix"), ("logs web --since today", "such as 10m"),
    ])
    func aDifferentOptionPointsToOurs(line: String, advice: String) {
        let stage = CommandHarness()
        #expect(stage.run(line) == 2)
        #expect(stage.err.contains(advice), "\(stage.err)")
    }

    @Test func everyHintIsReachableAndNamesCommandsThatExist() throws {
        for (commands, advice) in FamiliarCommands.hints {
            for command in commands {
                let error = #expect(throws: CommandError.self) { try parse(command) }
                #expect(error == .usage("unknown command 'martlet \(command)'. \(advice)"))
            }
            for quoted in advice.split(separator: "'") where quoted.hasPrefix("martlet ") {
                _ = try CommandLookup.check(Shell.words(String(quoted.dropFirst(8))))
            }
        }
    }

    @Test(
        arguments: [
            ("-n0", 0, false), ("-n50", 50, false), ("-fn50", 50, true), ("-n50 -f", 50, true),
            ("-n 5", 5, false), ("-n=5", 5, false), ("-nf 5", 5, true), ("-fn 5", 5, true),
        ] as [(String, UInt32, Bool)])
    func aValueMayBeJoinedToAShortOption(options: String, lines: UInt32, follow: Bool) throws {
        for line in ["unit journal \(options) web", "--json journal web \(options)"] {
            let verb = try #require(try parse(line) as? UnitJournalVerb)
            #expect(
                verb.options.selection.tail == "\(lines)" && verb.options.selection.follow == follow
                    && verb.unit == "web")
        }
        let logs = try #require(try parse("--json logs web \(options)") as? LogsVerb)
        #expect(logs.options.selection.tail == "\(lines)" && logs.globalOptions.json)
    }

    @Test func onlyOurOwnShortOptionsAreSeparated() throws {
        let separate = {
            ShortOptions.separatingValues(in: Shell.words($0), of: UnitJournalVerb.self)
        }
        #expect(separate("-n5 -x5 -- -n5") == ["-n", "5", "-x5", "--", "-n5"])
        #expect(try parse("unit status -n0 web") is UnitStatusVerb)
        let stage = CommandHarness()
        #expect(stage.run("unit journal -nx web") == 2)
        #expect(stage.err.contains("invalid --tail 'x'"))
    }
}
