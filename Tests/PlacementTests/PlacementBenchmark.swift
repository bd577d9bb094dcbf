import Base
import Glibc
import Placement
import Testing
import UnitFiles

/// What placing costs by itself: small in every run, a large cluster with `MARTLET_BENCHMARK` set:
/// `MARTLET_BENCHMARK=1 swift test -c release --filter PlacementBenchmark`.
///
/// A decision is what `plan` spends on a unit that was never anywhere: from the queue to the answer that says
/// where it goes, including the record of its assignment. "Told of" is the time to load the desired states.
/// Neither has files to read, a store to write to, or machines that answer.
@Suite(.serialized) struct PlacementBenchmark {
    static let isLarge = getenv("MARTLET_BENCHMARK") != nil
    static let machines = isLarge ? 10_000 : 100
    static let units = machines * 100

    /// Processor time of this thread, in seconds.
    private static func time(_ body: () throws -> Void) rethrows -> Double {
        var start = timespec()
        var end = timespec()
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &start)
        try body()
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &end)
        return Double(end.tv_sec - start.tv_sec) + Double(end.tv_nsec - start.tv_nsec) / 1e9
    }

    /// Bytes of memory that this process has.
    private static func memory() -> Int {
        guard let file = fopen("/proc/self/statm", "r") else { return 0 }
        defer { fclose(file) }
        var line = [CChar](repeating: 0, count: 100)
        guard fgets(&line, 100, file) != nil else { return 0 }
        let words = String(decoding: line.map { UInt8(bitPattern: $0) }, as: UTF8.self).split(
            separator: " ")
        return (Int(words[1]) ?? 0) * 4_096
    }

    /// One machine in four is four times as large.
    private static func cluster() -> Placement {
        var placement = Placement(seed: 1)
        for number in 0..<machines {
            let size = number % 4 == 0 ? 4 : 1
            let labels = [
                ("zone", number % 8), ("arch", number / 4 % 3), ("disk", number / 12 % 2),
            ]
            placement.set(
                machine: "m\(number)",
                Machine(
                    name: "m\(number)", id: "\(1_000_000_000 + number)",
                    labels: labels.map { .init($0.0, "\($0.1)") }, cpu: 16_000 * size,
                    memory: size * 64 << 30), at: .zero)
        }
        return placement
    }

    private static func desiredState(_ name: String, _ text: String) throws
        -> Placement.DesiredState
    {
        var faults: [UnitFault] = []
        let file = UnitFile("[Service]\nExecStart=/bin/true\n[X-Martlet]\n" + text)
        let unitSpec = UnitSpec(file, of: try UnitName(name), &faults)
        try #require(faults.isEmpty, "\(faults)")
        return Placement.DesiredState(unitSpec: unitSpec, target: .running, revision: 1, version: 1)
    }

    /// How full each machine is, by what is scarcest there.
    private struct Fill {
        var cpu = [Int](repeating: 0, count: machines)
        var memory = [Int](repeating: 0, count: machines)
        var count = 0

        mutating func add(_ machine: String, _ unitSpec: UnitSpec) {
            let number = Int(machine.dropFirst())!
            cpu[number] += unitSpec.cpu
            memory[number] += unitSpec.memory
            count += 1
        }

        var shares: [Double] {
            (0..<machines).map { number in
                let size = Double(number % 4 == 0 ? 4 : 1)
                return max(
                    Double(cpu[number]) / (16_000 * size),
                    Double(memory[number]) / (size * Double(64 << 30)))
            }
        }
    }

    private func place(
        _ placement: inout Placement, _ body: (String, String) -> Void
    ) -> (seconds: Double, longest: Double) {
        var seconds = 0.0
        var longest = 0.0
        repeat {
            var decisions: [Placement.Decision] = []
            let spent = Self.time { decisions = placement.plan(at: .zero) }
            seconds += spent
            longest = max(longest, spent)
            for case .assign(let unit, let machine) in decisions { body(unit, machine) }
        } while placement.due == .zero
        return (seconds, longest)
    }

    /// Units of three sizes fill nine tenths of a cluster of mixed machines.
    @Test func plain() throws {
        let before = Self.memory()
        var placement = Self.cluster()
        let states = try [102, 252, 402].map {
            try Self.desiredState("u", "CPU=\($0)m\nMemory=\($0 * 4)M")
        }
        let names = try (0..<Self.units).map { try UnitName("u\($0)") }
        let told = Self.time {
            for (number, name) in names.enumerated() {
                placement.set(unit: name, states[number % 3])
            }
        }
        var fill = Fill()
        let spent = place(&placement) { unit, machine in
            fill.add(machine, states[Int(unit.dropFirst().dropLast(8))! % 3].unitSpec)
        }
        let after = Self.memory()
        let shares = fill.shares
        let mean = shares.reduce(0, +) / Double(shares.count)
        #expect(fill.count == Self.units)
        #expect(shares.max()! <= 1 && shares.max()! - mean <= 0.05)
        report("plain", fill.count, told, spent)
        print(
            "balance: the fullest machine \(shares.max()!), the mean \(mean); "
                + "\((after - before) / Self.units) bytes a unit, \(after >> 20) MiB in all")
    }

    /// Two labels are asked for, instances never share a machine and spread over zones.
    @Test func constrained() throws {
        var placement = Self.cluster()
        let count = min(100, Self.machines / 10)
        let services = Self.units / count
        let told = try Self.time {
            for number in 0..<services {
                let text =
                    "CPU=100m\nMemory=256M\nCount=\(count)\nSpread=zone\nConflicts=s\(number)@*\n"
                    + "MachineMetadata=arch=\(number % 3) disk=\(number % 2)"
                placement.set(
                    unit: try UnitName("s\(number)@"), try Self.desiredState("s\(number)@", text))
            }
        }
        var places: [String: Set<String>] = [:]
        var total = 0
        let spent = place(&placement) { unit, machine in
            places[String(unit.prefix { $0 != "@" }), default: []].insert(machine)
            total += 1
        }
        #expect(total == services * count)
        #expect(places.values.allSatisfy { $0.count == count }, "no two on one machine")
        report("constrained", total, told, spent)
    }

    private func report(
        _ name: String, _ count: Int, _ told: Double, _ spent: (seconds: Double, longest: Double)
    ) {
        print(
            "\(name): \(count) units on \(Self.machines) machines, \(Int(Double(count) / spent.seconds)) "
                + "decisions a second, the longest plan \(Int(spent.longest * 1e6)) µs; "
                + "told of in \(told) s, placed in \(spent.seconds) s")
    }
}
