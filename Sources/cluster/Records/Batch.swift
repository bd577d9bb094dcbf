internal import ClusterModel
package import Placement
package import Wire

/// Part of a plan that the store takes in one transaction.
///
/// It is carried out while its machines are marked as the planner knew them, else not at all: so a machine
/// gets nothing new from the moment on at which somebody was told that it is cordoned. And only while those
/// still want to go down who are told something about that.
package struct Batch: Equatable, Sendable {
    package private(set) var operations: [Operation] = []
    /// Those that get something, in the order in which they do.
    package private(set) var machines: [String] = []
    private var keys: Set<[UInt8]> = []
    private var reboots: [[UInt8]] = []
    private var bytes = 0

    /// `write` is called for each decision in order, with the time.
    package static func batches(
        _ decisions: [Controller.Decision], at time: UInt64,
        write: (Controller.Decision, UInt64) -> Operation? = { $0.operation(at: $1) }
    ) -> [Batch] {
        var batches = [Batch()]
        var last: Set<String> = []
        for decision in decisions {
            guard let operation = write(decision, time) else { continue }
            if !batches[batches.count - 1].hasRoom(for: operation) {
                batches.append(Batch())
                last = []
            }
            batches[batches.count - 1].add(operation)
            if case .assign(_, let machine, _, _) = decision, last.insert(machine).inserted {
                batches[batches.count - 1].machines.append(machine)
            }
            if case .noteReboot = decision {
                batches[batches.count - 1].reboots.append(operation.key)
            }
        }
        return batches.filter { !$0.operations.isEmpty }
    }

    /// The store takes a key once.
    private func hasRoom(for operation: Operation) -> Bool {
        operations.count < Limits.operations && bytes + operation.size <= Limits.bytes
            && !keys.contains(operation.key)
    }

    private mutating func add(_ operation: Operation) {
        operations.append(operation)
        keys.insert(operation.key)
        bytes += operation.size
    }

    /// `marks` has the revision at which each machine was marked last.
    package func request(_ conditions: [Compare], marks: [String: Int64]) -> TxnRequest {
        let known = machines.map { machine in
            Compare(
                target: .mod, key: SystemKeys.machineMarks + Array(machine.utf8),
                number: marks[machine] ?? 0)
        }
        let wanted = reboots.map { Compare(result: .greater, target: .version, key: $0, number: 0) }
        return TxnRequest(compare: conditions + known + wanted, success: operations)
    }
}

extension Operation {
    /// About as many bytes as it takes, with what is asked about its machine.
    fileprivate var size: Int {
        guard case .put(let put)? = operation else { return 300 }
        return put.key.count + put.value.count + 128
    }
}
