internal import Wire

extension TxnRequest {
    /// Refuses what etcd refuses and the store would carry out: putting a key that is also deleted.
    func checkDuplicates() throws(GatewayFault) {
        guard operationCount <= Limits.operations else { throw .tooManyOperations }
        _ = try writes()
    }

    private var operationCount: Int {
        (success + failure).reduce(0) { count, operation in
            guard case .txn(let nested) = operation.operation else { return count + 1 }
            return count + 1 + nested.operationCount
        }
    }

    /// The writes of both branches. Only one branch runs, so they do not conflict with each other.
    fileprivate func writes() throws(GatewayFault) -> Writes {
        let (first, second) = (try Writes(success), try Writes(failure))
        return Writes(puts: first.puts + second.puts, deletes: first.deletes + second.deletes)
    }
}

private struct Writes {
    var puts: [[UInt8]] = []
    var deletes: [DeleteRangeRequest] = []
}

extension Writes {
    /// As in etcd, a nested put does not conflict with a delete in a later nested transaction.
    init(_ operations: [Operation]) throws(GatewayFault) {
        self.init()
        let operations = operations.map(\.operation)
        for case .deleteRange(let request)? in operations { deletes.append(request) }
        for case .txn(let request)? in operations {
            let nested = try request.writes()
            for key in nested.puts { try add(put: key) }
            deletes += nested.deletes
        }
        for case .put(let request)? in operations { try add(put: request.key) }
    }

    private mutating func add(put key: [UInt8]) throws(GatewayFault) {
        guard !deletes.contains(where: { $0.conflicts(with: key) }) else { throw .duplicateKey }
        puts.append(key)
    }
}

extension DeleteRangeRequest {
    /// As in etcd, a range without an upper bound conflicts with nothing.
    fileprivate func conflicts(with put: [UInt8]) -> Bool {
        guard !rangeEnd.isEmpty else { return put == key }
        return !put.lexicographicallyPrecedes(key) && put.lexicographicallyPrecedes(rangeEnd)
    }
}

extension TxnResponse {
    /// The response with etcd's inner headers: each has only a revision, which is the one before
    /// the transaction until an operation has written.
    var withOperationRevisions: TxnResponse {
        let last = header?.revision ?? 0
        var revision = hasWritten ? last - 1 : last
        var response = self
        response.setRevisions(&revision, afterWrite: last)
        return response
    }

    private var hasWritten: Bool {
        responses.contains {
            switch $0.response {
            case nil, .range: false
            case .put: true
            case .deleteRange(let response): response.deleted > 0
            case .txn(let nested): nested.hasWritten
            }
        }
    }

    private mutating func setRevisions(_ revision: inout Int64, afterWrite last: Int64) {
        for index in responses.indices {
            switch responses[index].response {
            case nil: break
            case .range(var response):
                response.header = ResponseHeader(revision: revision)
                responses[index].response = .range(response)
            case .put(var response):
                revision = last
                response.header = ResponseHeader(revision: revision)
                responses[index].response = .put(response)
            case .deleteRange(var response):
                if response.deleted > 0 { revision = last }
                response.header = ResponseHeader(revision: revision)
                responses[index].response = .deleteRange(response)
            case .txn(var nested):
                nested.header = ResponseHeader()
                nested.setRevisions(&revision, afterWrite: last)
                responses[index].response = .txn(nested)
            }
        }
    }
}
