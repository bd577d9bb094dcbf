internal import Base
package import EventLoop
package import Wire

/// The calls, one by one. Each `then` is called once, in a later turn.
extension Client {
    package typealias Then<Answer> = (Result<Answer, ClientFailure>) -> Void

    @discardableResult
    package func put(
        _ request: PutRequest, _ policy: CallPolicy = .init(), then: @escaping Then<PutResponse>
    ) -> RetriedCall {
        write(.put, request, policy, then)
    }

    /// One answer of one frame; `scan` is for what may be longer.
    @discardableResult
    package func range(
        _ request: RangeRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<RangeResponse>
    ) -> RetriedCall {
        read(.range, request, policy, then)
    }

    @discardableResult
    package func delete(
        _ request: DeleteRangeRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<DeleteRangeResponse>
    ) -> RetriedCall {
        write(.deleteRange, request, policy, then)
    }

    @discardableResult
    package func transact(
        _ request: TxnRequest, _ policy: CallPolicy = .init(), then: @escaping Then<TxnResponse>
    ) -> RetriedCall {
        request.isReadOnly
            ? read(.txn, request, policy, then) : write(.txn, request, policy, then)
    }

    @discardableResult
    package func compact(
        _ request: CompactRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<CompactResponse>
    ) -> RetriedCall {
        write(.compact, request, policy, then)
    }

    // MARK: Leases

    @discardableResult
    package func grant(
        _ request: LeaseGrantRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<LeaseGrantResponse>
    ) -> RetriedCall {
        write(.leaseGrant, request, policy, then)
    }

    @discardableResult
    package func revoke(
        _ request: LeaseRevokeRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<LeaseRevokeResponse>
    ) -> RetriedCall {
        write(.leaseRevoke, request, policy, then)
    }

    /// Twice is as good as once.
    @discardableResult
    package func keepAlive(
        _ request: LeaseKeepAliveRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<LeaseKeepAliveResponse>
    ) -> RetriedCall {
        call(.leaseKeepAlive, .repeatable, request, policy, then)
    }

    @discardableResult
    package func timeToLive(
        _ request: LeaseTimeToLiveRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<LeaseTimeToLiveResponse>
    ) -> RetriedCall {
        read(.leaseTimeToLive, request, policy, then)
    }

    // MARK: The cluster

    /// Of the member at `address`, or of any.
    @discardableResult
    package func status(
        of address: Address? = nil, _ policy: CallPolicy = .init(),
        then: @escaping Then<StatusResponse>
    ) -> RetriedCall {
        call(.status, .read, StatusRequest(), policy, only: address, then)
    }

    @discardableResult
    package func members(
        _ policy: CallPolicy = .init(), then: @escaping Then<MemberListResponse>
    ) -> RetriedCall {
        read(.memberList, MemberListRequest(), policy, then)
    }

    @discardableResult
    package func addMember(
        _ request: MemberAddRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<MemberListResponse>
    ) -> RetriedCall {
        write(.memberAdd, request, policy, then)
    }

    @discardableResult
    package func removeMember(
        _ request: MemberRemoveRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<MemberListResponse>
    ) -> RetriedCall {
        write(.memberRemove, request, policy, then)
    }

    @discardableResult
    package func promoteMember(
        _ request: MemberPromoteRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<MemberListResponse>
    ) -> RetriedCall {
        write(.memberPromote, request, policy, then)
    }

    @discardableResult
    package func moveLeader(
        _ request: MoveLeaderRequest, _ policy: CallPolicy = .init(),
        then: @escaping Then<MoveLeaderResponse>
    ) -> RetriedCall {
        write(.moveLeader, request, policy, then)
    }

    // MARK: All alike

    func read<Request: WireMessage, Answer: WireMessage>(
        _ method: Method, _ request: Request, _ policy: CallPolicy, _ then: @escaping Then<Answer>
    ) -> RetriedCall {
        call(method, .read, request, policy, then)
    }

    func write<Request: WireMessage, Answer: WireMessage>(
        _ method: Method, _ request: Request, _ policy: CallPolicy, _ then: @escaping Then<Answer>
    ) -> RetriedCall {
        if let once, !policy.mayRepeat, WriteSession.carries(method) {
            return once.write(method, request.encoded, policy, then)
        }
        return call(method, policy.mayRepeat ? .repeatable : .write, request, policy, then)
    }

    @discardableResult
    func call<Request: WireMessage, Answer: WireMessage>(
        _ method: Method, _ kind: CallKind, _ request: Request, _ policy: CallPolicy,
        only: Address? = nil, isStream: Bool = false, _ then: @escaping Then<Answer>
    ) -> RetriedCall {
        let body = request.encoded
        let operation = RetriedCall(
            self, method, kind, policy, only: only, isStream: isStream, encode: { $0 += body },
            then: { outcome, address in then(Client.read(outcome, address)) })
        operation.size = body.count
        start(operation)
        return operation
    }

    static func read<Answer: WireMessage>(
        _ outcome: Result<[UInt8], ClientFailure>, _ address: Address?
    ) -> Result<Answer, ClientFailure> {
        switch outcome {
        case .failure(let failure): return .failure(failure)
        case .success(let body):
            do throws(MessageFault) {
                return .success(try Answer(decoding: body.span))
            } catch {
                return .failure(.badAnswer(address!, error.message))
            }
        }
    }

    // MARK: For programs that have nothing else to do

    /// Runs the loop until the call that `begin` starts has ended.
    package func wait<Answer>(
        _ begin: (@escaping Then<Answer>) -> Void
    ) -> Result<Answer, ClientFailure> {
        var outcome: Result<Answer, ClientFailure>?
        begin { outcome = $0 }
        while outcome == nil {
            let ended = loop.run(for: .seconds(3600)) { outcome != nil }
            if !ended, loop.isStopping { return .failure(.cancelled) }
        }
        return outcome!
    }
}

extension TxnRequest {
    /// Whether it changes nothing whichever way it goes.
    package var isReadOnly: Bool { (success + failure).allSatisfy(\.isReadOnly) }
}

extension Operation {
    fileprivate var isReadOnly: Bool {
        switch operation {
        case nil, .range: true
        case .put, .deleteRange: false
        case .txn(let nested): nested.isReadOnly
        }
    }
}
