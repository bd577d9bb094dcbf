import EventLoop
import Testing

/// The earlier names of `martlet store` flags, values and commands keep working.
@Suite struct StoreAliasTests {
    @Test(arguments: [
        ("store role grant reader --right upkeep", "store role grant reader --right maintenance"),
        (
            "store role grant reader --call exec=a",
            "store role grant reader --machine-access exec=a"
        ),
        ("store member replace --give-up --yes", "store member replace --cancel --yes"),
    ])
    func anAliasPrintsTheSame(old: String, new: String) {
        let outputs = [old, new].map { line in
            let stage = CommandHarness()
            stage.run("store role add reader")
            #expect(stage.run(line + " --json") == 0, "\(stage.err)")
            return stage.out.replacing(stage.store.address.description, with: "HOST")
        }
        #expect(outputs[0] == outputs[1])
    }

    @Test func theMaintenanceRightKeepsItsNameInJSON() {
        let stage = CommandHarness()
        stage.run("store role add reader")
        stage.run("store role grant reader --right maintenance")
        #expect(stage.out.contains("maintenance"))
        stage.run("store role get reader --json")
        #expect(stage.out.contains("\"right\":\"upkeep\""))
    }

    @Test func everyIsAnAliasOfInterval() {
        #expect(CommandHarness().run("store top --once --every 1ms") == 0)
    }

    @Test func onceIsAnAliasOfExactlyOnce() {
        let stage = CommandHarness()
        stage.store.dropsOnce = 1
        #expect(stage.run("store put greeting hello --once") == 0)
        #expect(stage.store.revision == 2)
    }

    @Test func recordingIsAnAliasOfDumpRecording() {
        let stage = CommandHarness()
        #expect(stage.run("store recording \(stage.folder)/out") == 0)
        #expect(stage.contents("out") == "MARTREC1")
    }

    @Test(arguments: [
        ("role grant", "--call"), ("role grant", "upkeep"), ("member replace", "--give-up"),
        ("top", "--every"), ("put", "--once"),
    ])
    func helpOmitsAliases(command: String, alias: String) {
        let stage = CommandHarness()
        #expect(stage.run(Shell.words("store \(command) --help"), atHost: false) == 0)
        #expect(!stage.out.contains(alias))
    }
}
