import Base
import Foundation
import Glibc
import MVCC
import Testing

@testable import Disk

/// The engine keeps what the simulator takes for granted of it: when power fails, what is found is the
/// checkpoint that was acknowledged last, or the one that was being written, whole.
///
/// A process writes checkpoints and takes in a snapshot, and all that it does to its files is
/// recorded. Then power fails after each step, in one of the ways in which it can.
@Suite struct PowerCutTests {
    static let variable = "MARTLET_CUT_CHILD"
    static let map = 256 << 20

    /// A progress log in the recorded directory, so that it is ordered with the other writes.
    struct ProgressLog {
        let file: Int32

        init(_ folder: String) {
            file = open(folder + "/diary", O_WRONLY | O_CREAT | O_APPEND, 0o600)
        }

        func append(_ line: String) { _ = write(file, line + "\n", line.utf8.count + 1) }

        /// Logs the start and end of an operation that makes this state durable.
        func during<R>(_ state: MVCC, _ body: () throws -> R) rethrows -> R {
            append(PowerCutTests.words(state))
            defer { append("done") }
            return try body()
        }
    }

    static func words(_ state: MVCC) -> String { "\(state.mark.index) \(state.digest)" }

    @Test(.enabled(if: getenv(Self.variable) != nil))
    func child() throws {
        let path = String(cString: getenv(Self.variable))
        let diary = ProgressLog(path)
        try diary.during(MVCC(tables: MemoryTables())) {
            _ = try Engine(path, mapBytes: Self.map)
        }
        // In parts, too, of which none must be found without the others.
        for (count, pages) in [(20, 3), (10, 1_000)] {
            try Self.checkpoints(
                count, Engine(path, mapBytes: Self.map, partPages: pages), diary)
        }
        try Self.checkpoints(5, Self.install(Incoming(), in: path, diary), diary)
    }

    private static func checkpoints(_ count: Int, _ engine: Engine, _ diary: ProgressLog) throws {
        var counting = try Counting(engine)
        for number in 0..<count {
            counting.padding = [0, 30, 3000, 9000][number % 4]
            try counting.apply([1, 40, 7, 20][number % 4])
            try diary.during(counting.state) { try counting.checkpoint() }
        }
    }

    /// The state of a peer, always the same, as the chunks that it sends.
    struct Incoming {
        let scratch = Scratch.quick()
        let identity: SnapshotIdentity
        let state: MVCC
        private(set) var chunks: [[UInt8]] = []

        init() throws {
            var counting = try Counting(Engine(scratch.path, mapBytes: PowerCutTests.map))
            try counting.apply(2000)
            counting.padding = 700_000
            try counting.apply(5)
            counting.padding = 0
            try counting.apply(300)
            try counting.checkpoint()
            state = counting.state
            identity = SnapshotIdentity(mark: state.mark, digest: state.digest)
            let snapshot = try counting.engine.snapshot()
            while let chunk = snapshot.next(limit: Limits.snapshotChunk) { chunks.append(chunk) }
        }

        func progress(_ count: Int) -> SnapshotProgress {
            var hash: UInt64 = 0
            for chunk in chunks.prefix(count) { hash = Hash64.of(chunk, seed: hash) }
            return SnapshotProgress(identity: identity, chunks: UInt64(count), hash: hash)
        }

        /// Adds those that are missing; each is durable before the next comes.
        func add(to restore: StateRestore, upTo limit: Int = .max) throws {
            for count in Int(restore.kept?.chunks ?? 0)..<min(limit, chunks.count) {
                let chunk = chunks[count]
                try restore.add(chunk.span, reached: progress(count + 1))
                _ = try restore.tables()
            }
        }
    }

    /// Takes it in, with a start in the middle.
    private static func install(
        _ incoming: Incoming, in path: String, _ diary: ProgressLog
    ) throws -> Engine {
        try incoming.add(
            to: StateRestore(path, of: incoming.identity, mapBytes: map), upTo: 2)
        let restore = try StateRestore(path, of: incoming.identity, mapBytes: map)
        try incoming.add(to: restore)
        return try diary.during(incoming.state) { try restore.finish() }
    }

    // MARK: Cuts

    /// States that may be found.
    struct Expected {
        var last = ""
        var next: String?

        mutating func hear(_ line: String) {
            if line == "done", let next { (last, self.next) = (next, nil) } else { next = line }
        }

        func allows(_ found: String) -> Bool { found == last || found == next }
    }

    @Test(.enabled(if: getenv(Self.variable) == nil))
    func everyCutLeavesAWholeCheckpoint() throws {
        let records = try recorded()
        let incoming = try Incoming()
        var generator = SeededGenerator(seed: 5, name: "power")
        var (expected, cuts, diary) = (Expected(), 0, UInt64(0))
        var disk = RecordedDisk(folder: try #require(records.first?.file))
        for record in records {
            if case .make("diary", let file) = record.operation { diary = file }
            if record.file == diary, case .write(_, let bytes) = record.operation {
                expected.hear(String(decoding: bytes.dropLast(), as: UTF8.self))
                continue
            }
            disk.perform(record)
            // Before there is a diary nothing has begun.
            guard expected.next != nil || !expected.last.isEmpty else { continue }
            for _ in 0..<(disk.isNaming ? 12 : 2) {
                cuts += 1
                let place = "cut \(cuts), after the record at \(record.place)"
                try check(disk.cut(&generator), expected, incoming, place)
            }
        }
        #expect(cuts > 500)
        #expect(expected.last.hasPrefix("\(incoming.identity.mark.index + 69) "))
    }

    /// Starts as a member does.
    private func check(
        _ files: [(name: String, bytes: [UInt8])], _ expected: Expected, _ incoming: Incoming,
        _ place: String
    ) throws {
        let scratch = Scratch.quick()
        for (name, bytes) in files where name != "diary" {
            Scratch.write(scratch.path(name), bytes)
        }
        let doubts = try DataDirectory(scratch.path, reserve: 0).doubts(.all)
        guard doubts == nil else {
            Issue.record("\(place): \(doubts!)")
            return
        }
        if scratch.names.contains("state") {
            let looked = try Self.words(MVCC(tables: Engine(reading: scratch.path).tables()))
            #expect(expected.allows(looked), "\(place), only looked at")
        }
        let engine = try Engine(scratch.path, keepsRemains: true, mapBytes: Self.map)
        let state = MVCC(tables: try engine.tables())
        let found = Self.words(state)
        #expect(expected.allows(found), "\(place)")
        try Counting(engine).check()
        guard scratch.names.contains("state.new") else { return }
        // What came of a snapshot is what it says it is.
        let restore = try StateRestore(scratch.path, of: incoming.identity, mapBytes: Self.map)
        try incoming.add(to: restore)
        let restored = try Counting(restore.finish())
        #expect(restored.state.digest == incoming.identity.digest, "\(place)")
        try restored.check()
    }

    /// Runs the process.
    private func recorded() throws -> [DiskRecord] {
        let scratch = Scratch.quick()
        let library = scratch.path("recorder.so")
        let source = URL(filePath: #filePath).deletingLastPathComponent()
            .appending(path: "../Torture/recorder.c").standardized
        let compile = "$(command -v cc || command -v clang) -shared -fPIC -o \"$0\" \"$1\" -ldl"
        try run("/bin/sh", ["-c", compile, library, source.path])
        let folder = scratch.make("folder")
        let own = try #require(realpath("/proc/self/exe", nil))
        defer { free(own) }
        try run(
            String(cString: own),
            ["--filter", "PowerCutTests", "--testing-library", "swift-testing"],
            [
                Self.variable: folder, "LD_PRELOAD": library, "MARTLET_RECORDED": folder,
                "MARTLET_RECORDER": scratch.path,
            ])
        return try DiskRecord.read(scratch.path("log-000"))
    }

    private func run(
        _ program: String, _ arguments: [String], _ variables: [String: String] = [:]
    ) throws {
        let process = Process()
        process.executableURL = URL(filePath: program)
        process.arguments = arguments
        process.environment = ProcessInfo.processInfo.environment.merging(variables) { $1 }
        process.standardOutput = FileHandle.nullDevice
        try process.run()
        process.waitUntilExit()
        try #require(process.terminationStatus == 0, "\(program) \(arguments)")
    }
}
