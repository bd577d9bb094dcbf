import ArgumentParser
import Daemon
import EventLoop
import Foundation
import Testing

@testable import DaemonMain

private struct Sample: ParsableCommand {
    @Option var machine: String?
    @Option var label: [String] = []
    @Option var count: Int?
    @Flag var rebalance = false
    @Flag(inversion: .prefixedNo) var routes = true
    @OptionGroup var store: StoreFlags
    @OptionGroup var daemon: DaemonFlags
}

private func withFile<Result>(_ text: String, _ body: (String) throws -> Result) throws -> Result {
    let url = FileManager.default.temporaryDirectory.appending(path: "\(UUID()).conf")
    try Data(text.utf8).write(to: url)
    defer { try? FileManager.default.removeItem(at: url) }
    return try body(url.path)
}

private func parse(_ text: String, _ commandLine: [String] = []) throws -> Sample {
    try withFile(text) { path in
        let config = try ConfigArguments(
            for: Sample.self, commandLine: commandLine, file: nil, defaultFile: path)
        do {
            return try Sample.parse(config.arguments + commandLine)
        } catch {
            throw config.locate(error, in: Sample.self)
        }
    }
}

@Suite struct ConfigTests {
    @Test func everyFlagIsAKey() throws {
        let sample = try parse(
            "machine = -m1\nlabel = a=b\nlabel = c=d\nrebalance = Yes\nroutes = no\nlog-level = debug"
        )
        #expect(sample.machine == "-m1" && sample.label == ["a=b", "c=d"])
        #expect(sample.rebalance && !sample.routes)
        #expect(try sample.daemon.level() == .debug)
    }

    @Test func theCommandLineOverridesTheFile() throws {
        let sample = try parse(
            "machine = m1\nlabel = a=b\nroutes = no\ncount = 3",
            ["--machine=m2", "--label", "c=d", "--routes"])
        #expect(sample.machine == "m2" && sample.label == ["c=d"])
        #expect(sample.routes && sample.count == 3)
    }

    @Test func byteOrderMarkAndCRLFAreRead() throws {
        #expect(try parse("\u{FEFF}machine = m1\r\ncount = 2\r\n").machine == "m1")
    }

    @Test(arguments: [
        ("\nmachin = m1", ":2: unknown key 'machin'"),
        ("rebalance = maybe", ":1: 'rebalance' must be"),
        ("\n\ncount = many", ":3: "), ("config = other", ":1: unknown key 'config'"),
        ("count = 1\ncount = 2", ":2: 'count' is already set"),
    ])
    func errorsNameTheLine(text: String, message: String) throws {
        let error = try #require(throws: ValidationError.self) { try parse(text) }
        #expect(error.message.contains(".conf" + message))
    }

    @Test func onlyAFileThatWasNamedMustExist() throws {
        let absent = try ConfigArguments(
            for: Sample.self, commandLine: [], file: nil, defaultFile: "/nonexistent")
        #expect(absent.isEmpty)
        #expect(throws: ValidationError.self) {
            try ConfigArguments(
                for: Sample.self, commandLine: [], file: "/nonexistent", defaultFile: "")
        }
    }

    @Test func theClusterFileAppliesOnlyWithoutStoreFlags() throws {
        let text = "store = a:1, b:2\ncert-file = c\nkey-file = k\nca-file = a"
        try withFile(text) { path in
            let joined = try Sample.parse([]).store.settings(clusterFile: path)
            #expect(joined.endpoints == [.host("a", port: 1), .host("b", port: 2)])
            #expect(joined.certificates?.paths == ["c", "k", "a", "a.denied"])
            let own = try Sample.parse(["--store", "c:3"]).store.settings(clusterFile: path)
            #expect(own == StoreSettings(endpoints: [.host("c", port: 3)], certificates: nil))
        }
        let alone = try Sample.parse([]).store.settings(clusterFile: "/nonexistent")
        #expect(alone.endpoints == [.unix("/run/martlet/store.sock")])
    }
}
