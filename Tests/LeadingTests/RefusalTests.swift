import Base
import ClusterModel
import Leading
import Problems
import Records
import Scheduling
import Testing
import Wire

@Suite struct RefusalTests {
    private var candidate = Candidate(.projects, .timeline, .notifications)
    /// What a client reads.
    private var view = ClusterView()
    private let key = SystemKeys.projects + "shop:".utf8

    private var errors: [String] {
        view.problems(at: .zero).filter { $0.kind == .writeRefused && $0.severity == .error }
            .map(\.sentence)
    }

    /// Stores every write, except those with an operation that `isRefused`.
    private mutating func run(
        seconds: Int, refusing isRefused: (Operation) -> Bool = { _ in false }
    ) {
        for _ in 0..<seconds * 2 {
            while let request = candidate.calls.first?.request {
                guard case .transact(let transaction) = request else {
                    candidate.reply(.range(RangeResponse()), thenPass: .seconds(0))
                    continue
                }
                guard !transaction.success.contains(where: isRefused) else {
                    candidate.reply(.failed(.invalidArgument, "too much"), thenPass: .seconds(0))
                    continue
                }
                for operation in transaction.success { store(operation) }
                candidate.reply(.committed(true), thenPass: .seconds(0))
            }
            candidate.pass(.milliseconds(500))
        }
    }

    private mutating func store(_ operation: Operation) {
        guard case .put(let put)? = operation.operation else {
            let event = Event(type: .delete, kv: KeyValue(key: operation.key))
            for prefix in candidate.watches where operation.key.starts(with: prefix) {
                candidate.update(prefix, .changes([event]))
            }
            return view.apply(operation.key, nil)
        }
        candidate.put(put.key, put.value)
        view.apply(put.key, put.value)
    }

    @Test mutating func aStepThatStaysRefusedIsAnErrorAndIsInItsProjectsRecord() {
        store(.put(key, ProjectRecord(phase: .removing).encoded))
        candidate.lead()
        let isRemoval = { (operation: Operation) in operation.key.starts(with: SystemKeys.history) }
        run(seconds: 2, refusing: isRemoval)
        #expect(errors.isEmpty)
        run(seconds: 15, refusing: isRemoval)
        #expect(
            errors.count == 1 && errors.allSatisfy { $0.hasPrefix("project 'shop' cannot go on") })
        #expect(view.projects["shop"]?.unhealthy == "too much")
        run(seconds: 30)
        #expect(errors.isEmpty && view.projects.isEmpty)
    }

    @Test mutating func soIsAWriteOfAnyOtherControllerOrOfTheDispatcher() {
        candidate.lead()
        candidate.send(.dispatcherRefused("too long"))
        store(.put(SystemKeys.machines + "m1".utf8, MachineRecord(address: "10.0.0.1").encoded))
        run(seconds: 15) { !$0.key.starts(with: SystemKeys.health) }
        #expect(
            errors == [
                "the leading scheduler cannot store the assignments: too long",
                "the leading scheduler cannot store the timeline: too much",
            ])
        candidate.send(.dispatcherRefused(nil))
        run(seconds: 30)
        #expect(errors.isEmpty)
    }

    /// The record is one with which a removal of an earlier release could not end.
    @Test(arguments: [false, true])
    mutating func aLargeStepIsDividedAndEndsAtAFailure(fails: Bool) {
        candidate = Candidate(.projects)
        candidate.put(
            key, ProjectRecord(phase: .removing, secrets: (0..<200).map { "s.\($0)" }).encoded)
        candidate.lead()
        #expect(candidate.transactions.map { $0.success.count } == [200])
        candidate.reply(.committed(!fails), thenPass: .seconds(0))
        #expect(candidate.transactions.map { $0.success.last } == (fails ? [] : [.delete(key)]))
        #expect(candidate.transactions.allSatisfy { $0.refusal == nil && $0.compare.count == 2 })
    }

    @Test mutating func aHistoryIsTrimmedWhileAnotherProjectIsDeployed() {
        let waiting = ProjectService(
            name: "a", unit: "blog:a.service", change: .add, step: .applied)
        store(.put(SystemKeys.projects + "blog:".utf8, ProjectRecord(services: [waiting]).encoded))
        store(.put(SystemKeys.history + "shop:1".utf8, DeploymentRecord(version: 1).encoded))
        candidate.lead()
        let keys = candidate.transactions.flatMap(\.success).map(\.key)
        #expect(keys.contains { $0.starts(with: SystemKeys.history + "shop:".utf8) })
    }
}
