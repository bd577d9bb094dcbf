import ArgumentParser
import Base
import ClusterModel
import EventLoop
import Roff
import Testing
import Wire

@testable import BackupCommands
@testable import Command
@testable import CommandBase

/// Every command of the tree, hidden ones too, with its path below `martlet`.
private func commands(_ parent: any ParsableCommand.Type = Martlet.self, _ path: [String] = [])
    -> [(path: [String], command: any ParsableCommand.Type)]
{
    parent.configuration.subcommands.flatMap {
        [(path + [$0._commandName], $0)] + commands($0, path + [$0._commandName])
    }
}

private func command(_ line: String) throws -> any ParsableCommand.Type {
    let words = FamiliarCommands.replacingSynonym(in: Shell.words(line))
    return try CommandLookup.check(words + ["--help"]).command
}

@Suite struct OverviewTests {
    private let stage = CommandHarness()

    @Test func theFirstScreenFitsAndNamesEveryCommand() throws {
        let screen = Overview.firstScreen
        for words in [["--help"], ["-h"], ["help"]] {
            #expect(stage.run(words, atHost: false) == 0 && stage.out == screen + "\n")
        }
        #expect(stage.run([], atHost: false) == 2 && stage.err == screen + "\n")
        let lines = screen.split(separator: "\n", omittingEmptySubsequences: false)
        #expect(lines.count <= 24 && lines.allSatisfy { $0.count <= 80 })
        let words = screen.split { " ,\n".contains($0) }.map(String.init)
        #expect(CommandLookup.names(of: Martlet.self).filter { !words.contains($0) } == [])
        #expect(Martlet.groups.map(\.name).starts(with: Overview.tasks.map(\.key)))
        for (line, _) in Overview.tasks.flatMap(\.value) {
            let shown = try command(line).configuration
            #expect(shown.subcommands.isEmpty || shown.defaultSubcommand != nil, "\(line)")
        }
    }

    @Test func helpAllListsEveryVerbThatIsNotHiddenInTheTablesOrder() {
        #expect(stage.run(["help", "all"], atHost: false) == 0)
        let listed = stage.out.split(separator: "\n").filter {
            $0.hasPrefix("  ") && !$0.hasPrefix("   ")
        }
        let verbs = commands().filter {
            $0.command.configuration.subcommands.isEmpty && $0.command.configuration.shouldDisplay
        }
        #expect(listed.count == verbs.count)
        for (line, verb) in zip(listed, verbs) {
            #expect((line + " ").hasPrefix("  \(verb.path.joined(separator: " ")) "), "\(line)")
        }
    }

    @Test(arguments: [
        "update pause", "update resume", "update abort", "provision pause", "provision resume",
        "provision abort", "provision rollout", "store user list", "store role list",
    ])
    func anOldSpellingWorksAndIsNotListed(line: String) throws {
        #expect(try command(line) is any Verb.Type)
        #expect(Overview.topic(["all"])?.contains("  \(line) ") == false)
    }
}

@Suite struct RemovalTests {
    /// The nouns that add something which no command deletes.
    private static let exceptions = ["cluster", "backup", "token"]

    @Test func removeAndRmWorkBelowEveryNounThatAddsOrDeletes() throws {
        let adding = ["add", "create", "put", "set", "push", "register", "grant", "submit", "new"]
        let deleting = ["remove", "rm", "delete", "destroy", "revoke", "deregister", "clear"]
        var nouns: [String] = []
        for (path, noun) in commands() {
            let (line, verbs) = (path.joined(separator: " "), CommandLookup.names(of: noun))
            guard verbs.contains(where: (adding + deleting).contains) else { continue }
            guard !Self.exceptions.contains(line) else {
                #expect(!verbs.contains(where: deleting.contains), "\(line)")
                continue
            }
            let (remove, rm) = (try command(line + " remove"), try command(line + " rm"))
            #expect(remove == rm && deleting.contains(rm._commandName), "\(line)")
            nouns.append(line)
        }
        #expect(Set(nouns).isSuperset(of: ["unit", "user", "store lease", "cluster token"]))
    }

    @Test(arguments: [
        ("compose", "rm"), ("volume", "remove"), ("machine", "remove"), ("role", "delete"),
        ("keys", "rm"),
    ])
    func theyMeanTheMildestVerb(noun: String, verb: String) throws {
        #expect(try command(noun + " remove")._commandName == verb)
    }

    @Test func removingAUnitAsksAndComposeRemoveChangesNothing() {
        let stage = CommandHarness()
        #expect(stage.run("unit rm web") == 2 && stage.err.contains("Add --yes"))
        #expect(stage.run("compose -p shop remove -f web") == 0, "\(stage.err)")
        #expect(stage.out == "no stopped containers\n" && stage.store.revision == 1)
    }

    @Test func aQuotaIsRemoved() {
        let stage = CommandHarness()
        #expect(stage.run("store quota set --prefix app/ --keys 3") == 0)
        #expect(stage.run("store quota list") == 0 && stage.out.contains("app/"))
        #expect(stage.run("store quota rm") == 2)
        #expect(stage.run("store quota rm --prefix app/") == 0)
        #expect(stage.run("store quota list") == 0 && !stage.out.contains("app/"))
    }
}

@Suite struct RolloutCommandTests {
    private let stage = CommandHarness()

    private func startRelease() {
        var rollout = ReleaseRollout()
        (rollout.version, rollout.phase) = ("2", .running)
        stage.store.set(SystemKeys.releaseRollout, rollout.encoded)
    }

    private func startUpdate() {
        let desired = DesiredUnitRecord(text: "[Service]\nExecStart=/bin/b\n", target: .launched)
        let record = RolloutRecord(before: "[Service]\nExecStart=/bin/a\n", hash: desired.hash)
        stage.store.set(SystemKeys.units + Array("web.service".utf8), desired.encoded)
        stage.store.set(SystemKeys.rollouts + Array("web.service".utf8), record.encoded)
    }

    private func refuse(_ prefix: [UInt8], _ code: ErrorCode) {
        stage.store.refusal = { method, body in
            let key = method == .range ? try? RangeRequest(decoding: body.span).key : nil
            return key?.starts(with: prefix) == true ? WireError(code: code, message: "no") : nil
        }
    }

    @Test(arguments: ["rollout", "update"])
    func theOnlyRolloutNeedsNoName(noun: String) {
        startRelease()
        #expect(stage.run("\(noun) pause") == 0, "\(stage.err)")
        #expect(stage.run("rollout") == 0 && stage.out.contains("os    version 2  paused"))
        #expect(stage.run("rollout follow") == 1 && stage.err.contains("martlet rollout resume os"))
        #expect(stage.run("\(noun) resume --json") == 0)
        #expect(stage.out.contains(#""phase":"running""#))
        #expect(stage.run("\(noun) abort") == 0)
        #expect(stage.run("rollout status") == 0 && stage.out == "nothing is rolling out\n")
        #expect(stage.run("rollout --json") == 0)
        #expect(stage.out == #"{"rollouts":[],"denied":[]}"# + "\n")
        #expect(stage.run("\(noun) pause") == 1)
    }

    @Test func oneOfSeveralIsNamed() {
        startRelease()
        startUpdate()
        #expect(stage.run("rollout abort") == 2 && stage.err.contains("'os', 'web.service'"))
        #expect(stage.store.transactions.isEmpty)
        for (verb, state) in [("pause", "paused"), ("resume", "running")] {
            #expect(stage.run("rollout \(verb) web") == 0 && stage.out.hasPrefix(verb + "d the"))
            #expect(stage.run("rollout status web --json") == 0)
            #expect(stage.out.contains(#""state":"\#(state)""#) && !stage.out.contains(#""os""#))
        }
        #expect(stage.run("rollout abort web --roll-back") == 0)
        #expect(stage.run("unit cat web") == 0 && stage.out.contains("/bin/a"))
    }

    @Test func aDeniedKindIsNamedAndAnErrorIsNoEmptyList() {
        startRelease()
        startUpdate()
        refuse(SystemKeys.updates, .notPermitted)
        #expect(stage.run("rollout --json") == 0 && stage.out.contains("web.service"))
        #expect(stage.out.contains(#""denied":["os","cloud-config"]"#))
        #expect(stage.err.contains("may not read the rollouts of: os, cloud-config"))
        for (prefix, code) in [([], ErrorCode.notPermitted), (SystemKeys.projects, .keyEmpty)] {
            refuse(prefix, code)
            #expect(stage.run("rollout") == 1 && stage.out.isEmpty, "\(stage.out)")
        }
    }
}

@Suite struct BackupRestoreTests {
    @Test(arguments: [
        ("", "latest", 0), ("latest a b", "latest", 2), ("root@a b", "latest", 2),
        ("203.0.113.4", "latest", 1), ("s3://b/p root@a", "s3://b/p", 1), ("./a@b", "./a@b", 0),
    ])
    func theBackupMayBeLeftOut(line: String, backup: String, hosts: Int) throws {
        let request = try RestoreRequest(Shell.words(line))
        #expect(request.backup == backup && request.hosts.count == hosts)
    }

    @Test(arguments: ["pgdata", "pgdata latest", "pgdata --overwrite --yes"])
    func aVolumeIsSentToItsCommand(words: String) {
        let stage = CommandHarness()
        #expect(stage.run("backup restore \(words)") == 2)
        #expect(stage.err.contains("'martlet volume restore pgdata'"), "\(stage.err)")
    }

    @Test func theHelpAndAMissingDirectoryLeadToVolumesToo() {
        let stage = CommandHarness()
        #expect(stage.run("backup restore") == 2 && stage.err.contains("martlet volume restore"))
        #expect(stage.run("backup --help") == 0 && stage.out.contains("martlet volume restore"))
    }
}

@Suite struct ShellCompletionTests {
    private let stage = CommandHarness()

    private func candidates(_ line: String, replacing part: String? = nil) -> [String] {
        stage.environment["MARTLET_HOST"] = stage.store.address.description
        let request =
            [CompletingShell.request, "bash", "martlet " + line] + [part].compactMap { $0 }
        #expect(stage.run(request, atHost: false) == 0 && stage.err.isEmpty)
        return stage.out.split(separator: "\n").map(String.init)
    }

    @Test(arguments: [
        ("roll", "words rollout"), ("help o", "words options"), ("help volume mo", "words move"),
        ("update pa", "words patches"), ("store user li", "words list"), ("nonsense ", "words"),
        ("--host a:1 store lease ke", "words keep-alive"), ("ps --js", "words --json"),
        ("compose -f 'a b.yaml' -p shop u", "words up"), ("store range --from", "words --from-key"),
        ("compose ls --format j", "words json"), ("secret put a ", "files"),
        ("--config ", "files"), ("unit exec web -- l", "words"),
    ])
    func commandsAndOptionsComeFromTheTable(line: String, answer: String) {
        #expect(candidates(line).joined(separator: " ") == answer)
    }

    @Test func namesAreReadAndOnlyPlainOnesAreOffered() {
        for name in ["m1", "m2", "m$(x)", "m `x`", "m\nx", "m*", "-m"] {
            stage.store.set(SystemKeys.machines + Array(name.utf8), MachineRecord(id: "1").encoded)
        }
        for line in ["machine rm ", "machine cordon m1 m", "volume move a ", "logs a --machine "] {
            #expect(candidates(line) == ["words", "m1", "m2"], "\(line)")
        }
        #expect(candidates("events --machine=m1") == ["words", "--machine=m1"])
        #expect(candidates("events --machine=m1", replacing: "m1") == ["words", "m1"])
        #expect(candidates("machine show m1 ") == ["words"])
    }

    @Test func aMissingPasswordIsNotAskedFor() {
        (stage.inputIsTerminal, stage.errIsTerminal) = (true, true)
        stage.store.set(SystemKeys.machines + Array("m1".utf8), MachineRecord(id: "1").encoded)
        #expect(candidates("--user root machine show ") == ["words"])
        #expect(candidates("--user root:secret machine show ") == ["words", "m1"])
    }

    /// Judges by the help of each argument, so that a new command cannot be forgotten.
    @Test func everyRuleIsUsedAndEveryNameHasOne() {
        let kinds: KeyValuePairs<String, [NameKind]> = [
            "name of the machine": [.machine], "machine to move": [.machine],
            "Leave this machine": [.machine], "name of the volume, as": [.volume],
            "these services": [.declaredService, .deployedService], "project's name": [.project],
        ]
        var unused = Set(NameKind.rules.flatMap(\.arguments))
        for (path, verb) in commands() where verb.configuration.subcommands.isEmpty {
            for argument in PartialLine.arguments(of: verb, at: path) {
                let (kind, help) = (NameKind(of: argument, in: path), argument["abstract"]?.text)
                if kind != nil { unused.remove(argument.label) }
                for (words, expected) in kinds where help?.contains(words) == true {
                    #expect(kind.map(expected.contains) == true, "\(path) \(argument.label)")
                }
            }
        }
        #expect(unused == [])
    }
}
