package import Wire

/// What the store takes in one transaction. The models of the store refuse the rest, as it does.
package enum StoreLimits {
    /// Bytes of a key, of a value, and of a whole request.
    package static let (key, value, request) = (4_096, 1 << 20, 3 << 19)
    /// The operations, and the comparisons. The second is for a transaction that only writes system
    /// keys, each by itself and none as a range.
    package static let (operations, systemOperations) = (128, 8_192)
}

/// The size of a transaction that is being put together.
struct TransactionSize {
    private var count = 0
    private(set) var bytes = 0
    private(set) var isOfSystem = true

    init(_ operations: some Sequence<Operation>, compare: [Compare] = []) {
        for operation in operations { add(operation) }
        bytes += compare.reduce(0) { $0 + $1.key.count + $1.rangeEnd.count + $1.value.count + 32 }
    }

    /// It leaves room for a comparison of each operation's key, and for that of the election.
    var fits: Bool {
        count <= (isOfSystem ? Limits.operations : StoreLimits.operations - 1)
            && bytes <= Limits.bytes
    }

    static func + (left: TransactionSize, right: TransactionSize) -> TransactionSize {
        var sum = left
        sum.count += right.count
        sum.bytes += right.bytes
        sum.isOfSystem = left.isOfSystem && right.isOfSystem
        return sum
    }

    /// Nil stands for a comparison without an operation.
    mutating func add(_ operation: Operation?) {
        count += 1
        bytes += 96
        switch operation?.operation {
        case .put(let put):
            bytes += 2 * put.key.count + put.value.count
            isOfSystem = isOfSystem && SystemKeys.owns(put.key)
        case .deleteRange(let range):
            bytes += 2 * range.key.count + range.rangeEnd.count
            isOfSystem = isOfSystem && SystemKeys.owns(range.key) && range.rangeEnd.isEmpty
        case .range, .txn: isOfSystem = false
        case nil: break
        }
    }
}

extension TxnRequest {
    /// Why the store refuses this transaction, whatever it holds; nil if it does not. Nested ones are
    /// not looked into.
    package var refusal: WireError? {
        let size = TransactionSize(success + failure, compare: compare)
        if size.bytes > StoreLimits.request, encoded.count > StoreLimits.request {
            return WireError(code: .invalidArgument, message: "the request is too large")
        }
        let limit = size.isOfSystem ? StoreLimits.systemOperations : StoreLimits.operations
        guard max(compare.count, success.count, failure.count) <= limit else {
            let message = "the transaction has more than \(limit) operations or compares"
            return WireError(code: .tooManyOperations, message: message)
        }
        return TxnRequest.refusal(ofPutsIn: success) ?? TxnRequest.refusal(ofPutsIn: failure)
    }

    private static func refusal(ofPutsIn operations: [Operation]) -> WireError? {
        var keys: Set<[UInt8]> = []
        for case .put(let put)? in operations.lazy.map(\.operation) {
            guard put.key.count <= StoreLimits.key else {
                return WireError(code: .keyTooLong, message: "a key is too long")
            }
            guard put.value.count <= StoreLimits.value else {
                return WireError(code: .valueTooLarge, message: "a value is too large")
            }
            guard operations.count == 1 || keys.insert(put.key).inserted else {
                return WireError(code: .duplicateKey, message: "the transaction puts a key twice")
            }
        }
        return nil
    }

    /// As few transactions as the store takes, each with all comparisons. They are to be made in
    /// order, until one fails. The last `count` operations stay together. Those before them must be
    /// harmless by themselves, and write no key that is compared.
    package func divided(keepingLast count: Int) -> [TxnRequest] {
        let empty = TransactionSize([], compare: compare)
        let groups = success.dropLast(count).map { [$0] } + [Array(success.suffix(count))]
        var (parts, size) = ([TxnRequest(compare: compare)], empty)
        for group in groups {
            let more = TransactionSize(group)
            if !(size + more).fits, !parts[parts.count - 1].success.isEmpty {
                parts.append(TxnRequest(compare: compare))
                size = empty
            }
            parts[parts.count - 1].success += group
            size = size + more
        }
        return parts
    }

    /// The last operation, and as many from the beginning as the store takes with it. It is for a
    /// writer that finds the others again when it next decides.
    package var shortened: TxnRequest {
        var size = TransactionSize(success.suffix(1), compare: compare)
        let fitting = success.dropLast().prefix {
            size.add($0)
            return size.fits
        }
        let kept = success.dropLast().prefix(max(1, fitting.count))
        return TxnRequest(compare: compare, success: Array(kept) + success.suffix(1))
    }
}
