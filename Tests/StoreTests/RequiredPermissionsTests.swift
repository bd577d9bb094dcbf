import Base
import MVCC
import Testing
import Wire

@testable import Store

/// Every method of proto/wire.proto by its number, from the compiler's own list of cases.
private let methods: [Wire::Method] = (Int32(0)..<512).compactMap { number in
    let method = Wire::Method(rawValue: number)
    if case .unrecognized = method { return nil }
    return method
}

@Suite struct NeedsTests {
    /// One request of each method, about the key "k" where it is about keys.
    static let bodies: [(method: Wire::Method, body: [UInt8])] = [
        (.put, put("k").encoded), (.range, get("k").encoded), (.deleteRange, delete("k").encoded),
        (.txn, TxnRequest(success: [.init(operation: .put(put("k")))]).encoded),
        (.watch, WatchRequest(key: [0x6B]).encoded),
        (.userGet, UserGetRequest(name: "bob").encoded),
        (.userPassword, UserPasswordRequest(name: "bob", password: "p").encoded),
        (.roleGet, RoleGetRequest(name: "bob").encoded),
        (.leaseRevoke, LeaseRevokeRequest(id: 7).encoded),
        (.leaseKeepAlive, LeaseKeepAliveRequest(id: 7).encoded),
        (.leaseTimeToLive, LeaseTimeToLiveRequest(id: 7).encoded),
        (.lock, LockRequest(name: [0x6B], lease: 7).encoded),
        (.campaign, CampaignRequest(name: [0x6B], lease: 7).encoded),
        (.electionLeader, ElectionLeaderRequest(name: [0x6B]).encoded),
        (.electionObserve, ElectionObserveRequest(name: [0x6B]).encoded),
        (.unlock, UnlockRequest(key: [0x6B]).encoded),
        (.proclaim, ProclaimRequest(key: [0x6B]).encoded),
        (.resign, ResignRequest(key: [0x6B]).encoded),
        (.tree, TreeRequest(path: [0x2F, 0x6B]).encoded),
        (.treeWatch, TreeWatchRequest(path: [0x2F, 0x6B]).encoded),
        (.leaseKeepAliveMany, LeaseKeepAliveManyRequest(ids: [7]).encoded),
    ]

    static func body(of method: Wire::Method) -> [UInt8] {
        bodies.first { $0.method == method }?.body ?? []
    }

    /// Members and machines have doors of their own.
    private func isElsewhere(_ method: Wire::Method) -> Bool {
        switch method {
        case .none, .peer, .machineStatus, .machineReach, .machineCall, .machineInput,
            .machineDiagnostics, .machineTunnel, .imageUpload, .imageFetch,
            .updateStatus, .updateInstall, .updateReboot, .updateRollback, .updateCheck,
            .updateHold, .updateUpload, .updateFetch, .updateProbe, .joinStatus, .join,
            .recoveryStatus, .recover, .joinNewCa, .peerSecretsKeys:
            true
        default: false
        }
    }

    /// What is said to be needed, method by method. A new method has to be added here too.
    @Test func everyMethodHasItsLine() throws {
        let key = KeyRange.single([0x6B])
        let lease = LeaseID(rawValue: 7)
        let line = KeyRange.prefix([0x6B, 0x2F])
        let path = try Tree.Path([0x2F, 0x6B])
        let table: [(Wire::Method, [RequiredPermission])] = [
            (.put, [.keys(key, .write)]), (.range, [.keys(key, .read)]),
            (.deleteRange, [.keys(key, .write)]), (.txn, [.user, .keys(key, .write)]),
            (.compact, [.right(.upkeep)]), (.watch, [.keys(key, .read)]),
            (.watchProgress, [.user]), (.leaseGrant, [.user]),
            (.leaseRevoke, [.lease(lease, .write)]), (.leaseKeepAlive, [.lease(lease, .write)]),
            (.leaseTimeToLive, [.lease(lease, .read)]), (.leaseList, [.right(.inspect)]),
            (.status, [.user]), (.memberList, [.right(.inspect)]),
            (.memberWatch, [.right(.inspect)]),
            (.memberAdd, [.right(.members)]), (.memberRemove, [.right(.members)]),
            (.memberPromote, [.right(.members)]), (.memberUpdate, [.right(.members)]),
            (.memberReplace, [.right(.members)]), (.moveLeader, [.right(.members)]),
            (.authenticate, [.nothing]), (.authStatus, [.nothing]),
            (.userGet, [.specificUser("bob")]), (.userPassword, [.specificUser("bob")]),
            (.roleGet, [.role("bob")]), (.quotaList, [.right(.inspect)]),
            (.digest, [.right(.inspect)]), (.metrics, [.right(.inspect)]),
            (.slowOperations, [.right(.inspect)]), (.treeStatistics, [.right(.inspect)]),
            (.alarms, [.right(.upkeep)]), (.clusterVersion, [.right(.upkeep)]),
            (.scrub, [.right(.upkeep)]), (.backup, [.right(.backups)]),
            (.recording, [.right(.backups)]),
            (.leaseKeepAliveMany, [.lease(lease, .write), .user]),
            (.sessionOpen, [.user]), (.sessionClose, [.user]), (.once, [.user]),
            (.lock, [.keys(line, .write), .lease(lease, .write)]),
            (.campaign, [.keys(line, .write), .lease(lease, .write)]),
            (.electionLeader, [.keys(line, .read)]), (.electionObserve, [.keys(line, .read)]),
            (.unlock, [.keys(key, .write)]), (.proclaim, [.keys(key, .write)]),
            (.resign, [.keys(key, .write)]), (.tree, [.listing(path)]),
            (.treeWatch, [.paths(.single(path.bytes), .read)]),
        ]
        for method in methods where !isElsewhere(method) {
            let needs = try RequiredPermissions.of(
                UInt32(method.rawValue), Self.body(of: method).span)
            let line = table.first { $0.0 == method }
            #expect(needs == line?.1 ?? [.root], "\(method)")
        }
    }

    @Test func whatIsNotKnownIsDenied() throws {
        for number: UInt32 in [0, 8, 63, 64, 65, 1000, 0x1000, 0x1002, .max] {
            #expect(throws: RequestError.self, "\(number)") {
                try RequiredPermissions.of(number, [UInt8]().span)
            }
        }
    }

    /// The gate itself, with each grant that could open it and all those that must not.
    @Test(arguments: methods) func opensForItsGrantAlone(method: Wire::Method) throws {
        guard !isElsewhere(method) else { return }
        let needs = try RequiredPermissions.of(UInt32(method.rawValue), Self.body(of: method).span)
        let permissions: [Permission] = [
            keys(.read, "k"), keys(.write, "k"), keys(.readWrite, "j"),
            Permission(space: .treePaths, mode: .readWrite, key: [0], rangeEnd: [0]),
            right(.inspect), right(.members), right(.upkeep), right(.backups),
        ]
        for permission in permissions {
            let grants = Grants("eve", UserRecord(roles: ["eve"]), [permission])
            let permitted = needs.allSatisfy { grants.permits($0, leaseKeys: { _ in [[0x6B]] }) }
            let expected = needs.allSatisfy { Self.opens(permission, $0) }
            #expect(permitted == expected, "\(method) \(permission)")
        }
        let root = Grants("r", UserRecord(roles: ["root"]), [])
        #expect(needs.allSatisfy { root.permits($0, leaseKeys: { _ in [[0x6B]] }) })
    }

    private static func opens(_ permission: Permission, _ need: RequiredPermission) -> Bool {
        switch need {
        case .nothing, .user: true
        case .specificUser, .role, .root: false
        case .paths, .listing: permission.space == .treePaths
        case .keys(let range, _) where !range.isSingle: false
        case .keys(_, let mode), .lease(_, let mode):
            permission.key == [0x6B] && permission.mode == (mode == .read ? .read : .write)
        case .right(let right): permission.space == .cluster && permission.right == right
        }
    }
}

/// Misuse that etcd's advisories and issues tell of.
@Suite struct AdvisoryTests {
    private static func operation(_ request: TxnRequest) -> Wire::Operation {
        Wire::Operation(operation: .txn(request))
    }

    /// CVE-2026-33343: only the outer transaction's operations were looked at.
    @Test func nestedTransactionsAreLookedInto() throws {
        var guarded = try AuthFixture()
        try guarded.add("bob", [keys(.readWrite, "a")])
        let mine = Wire::Operation(operation: .put(put("a")))
        let compare = Compare(result: .equal, target: .version, key: [0x73], number: 0)
        let inner: [TxnRequest] = [
            TxnRequest(success: [.init(operation: .put(put("secret")))]),
            TxnRequest(failure: [.init(operation: .put(put("secret")))]),
            TxnRequest(success: [.init(operation: .range(get("secret")))]),
            TxnRequest(success: [.init(operation: .deleteRange(delete("secret")))]),
            TxnRequest(compare: [compare], success: [mine]),
        ]
        for request in inner {
            var request = request
            for depth in 1...10 {
                request = TxnRequest(success: [mine, Self.operation(request)])
                #expect(try guarded.outcome("bob", .txn, request) == .notPermitted, "\(depth)")
                let other = TxnRequest(success: [mine], failure: request.success)
                #expect(try guarded.outcome("bob", .txn, other) == .notPermitted, "\(depth)")
            }
        }
        let allowed = TxnRequest(success: [Self.operation(TxnRequest(success: [mine]))])
        #expect(try guarded.outcome("bob", .txn, allowed) == .none)
    }

    /// CVE-2026-33413: members, alarms, leases and compaction were open to everybody.
    @Test func whatIsAboutTheClusterNeedsARight() throws {
        var guarded = try AuthFixture()
        try guarded.add("bob", [keys(.readWrite, "\0", to: "\0")])
        let node = guarded.node
        let methods: [Wire::Method] = [
            .memberList, .memberAdd, .memberRemove, .memberPromote, .moveLeader, .compact,
            .leaseList, .userList, .roleList, .userAdd, .authDisable, .alarms, .backup, .scrub,
            .metrics, .recording, .digest, .memberWatch,
        ]
        for method in methods {
            let call = node.sendRequest(method, [], session: try guarded.session("bob"))
            node.finishAll()
            #expect(try node.code(call) == .notPermitted, "\(method)")
            let nobody = node.sendRequest(method, [], session: 777)
            node.finishAll()
            #expect(try node.code(nobody) == .unauthenticated, "\(method)")
        }
    }

    /// The same for leases: whoever may not write the keys neither ends nor prolongs them.
    @Test func leasesBelongToTheirKeys() throws {
        var guarded = try AuthFixture()
        try guarded.add("bob", [keys(.readWrite, "b", to: "c")])
        let node = guarded.node
        for id: Int64 in [1, 2] {
            let _: LeaseGrantResponse = try node.answer(
                .leaseGrant, LeaseGrantRequest(ttl: 60, id: id).encoded)
        }
        let _: PutResponse = try node.answer(.put, put("a", lease: 1).encoded)
        #expect(
            try guarded.outcome("bob", .leaseRevoke, LeaseRevokeRequest(id: 1)) == .notPermitted)
        #expect(
            try guarded.outcome("bob", .leaseKeepAlive, LeaseKeepAliveRequest(id: 1))
                == .notPermitted)
        let look = LeaseTimeToLiveRequest(id: 1, keys: true)
        #expect(try guarded.outcome("bob", .leaseTimeToLive, look) == .notPermitted)
        #expect(try guarded.outcome("bob", .put, put("b", lease: 1)) == .notPermitted)
        #expect(try guarded.outcome("bob", .put, put("b", lease: 2)) == .none)
        #expect(
            try guarded.outcome("bob", .leaseKeepAlive, LeaseKeepAliveRequest(id: 2)) == .none)
        #expect(try guarded.outcome("bob", .leaseGrant, LeaseGrantRequest(ttl: 9)) == .none)
        #expect(try guarded.outcome("bob", .leaseRevoke, LeaseRevokeRequest(id: 2)) == .none)
    }

    /// GHSA-xg4h-6gfc-h4m8: a grant of one key let a watch see all that come after it.
    @Test func aGrantOfOneKeyDoesNotWatchWhatComesAfter() throws {
        var guarded = try AuthFixture()
        try guarded.add("bob", [keys(.read, "a")])
        for end: [UInt8] in [[0], [0x61, 0, 0], [0x62], [0xFF]] {
            let watch = WatchRequest(key: [0x61], rangeEnd: end)
            #expect(try guarded.outcome("bob", .watch, watch) == .notPermitted)
            let range = RangeRequest(key: [0x61], rangeEnd: end, serializable: true)
            #expect(try guarded.outcome("bob", .range, range) == .notPermitted)
            let compare = Compare(
                result: .equal, target: .version, key: [0x61], rangeEnd: end, number: 0)
            let txn = TxnRequest(compare: [compare])
            #expect(try guarded.outcome("bob", .txn, txn) == .notPermitted)
        }
        #expect(try guarded.outcome("bob", .range, get("a")) == .none)
        #expect(try guarded.outcome("bob", .range, get("a", to: "a\0")) == .none)
        let node = guarded.node
        let call = node.sendRequest(
            .watch, WatchRequest(key: [0x61]).encoded, session: try guarded.session("bob"))
        node.put("a", "1")
        node.put("a\0", "1")
        node.put("b", "1")
        node.finishAll()
        #expect(node.types(call) == [.stream, .stream])
    }

    /// A range that is empty, or has no beginning, is refused before it is measured with anything.
    @Test func anEmptyRangeIsNoWayIn() throws {
        var guarded = try AuthFixture()
        try guarded.add("bob", [keys(.readWrite, "m")])
        for (key, end) in [("m", "m"), ("z", "a"), ("", "")] {
            let code = try guarded.outcome("bob", .range, get(key, to: end))
            #expect(code == .invalidArgument || code == .keyEmpty)
        }
        for (key, end) in [("", "\0"), ("\0", "\0"), ("", "z")] {
            #expect(try guarded.outcome("bob", .range, get(key, to: end)) == .notPermitted)
            #expect(try guarded.outcome("bob", .deleteRange, delete(key, to: end)) == .notPermitted)
        }
    }

    /// Values that are answered besides need the right to read them.
    @Test func previousValuesAreReads() throws {
        var guarded = try AuthFixture()
        try guarded.add("bob", [keys(.write, "a", to: "c")])
        #expect(try guarded.outcome("bob", .put, put("a")) == .none)
        #expect(try guarded.outcome("bob", .put, put("a", previous: true)) == .notPermitted)
        var keep = put("a")
        keep.value = []
        keep.ignoreValue = true
        #expect(try guarded.outcome("bob", .put, keep) == .notPermitted)
        let deletion = delete("a", to: "c", previous: true)
        #expect(try guarded.outcome("bob", .deleteRange, deletion) == .notPermitted)
        let nested = TxnRequest(success: [.init(operation: .put(put("a", previous: true)))])
        #expect(try guarded.outcome("bob", .txn, nested) == .notPermitted)
        #expect(try guarded.outcome("bob", .deleteRange, delete("a", to: "c")) == .none)
    }

    /// What was let in and is carried out after its right was revoked is not done, on any member.
    @Test func rightsAreLookedAtAgainWhenItIsCarriedOut() throws {
        var guarded = try AuthFixture()
        try guarded.add("bob", [keys(.readWrite, "a")])
        let node = guarded.node
        let session = try guarded.session("bob")
        let revocation = node.sendRequest(
            .roleRevoke, RoleRevokeRequest(name: "bob", permission: keys(.read, "a")).encoded)
        // Let in here, where the revocation has not been carried out yet.
        let call = node.sendRequest(.put, put("a").encoded, session: session)
        #expect(node.frames(call).isEmpty)
        let revision = node.store.revision
        node.finishAll()
        #expect(node.types(revocation) == [.response])
        #expect(try node.code(call) == .notPermitted)
        #expect(node.store.revision == revision)
    }

    @Test func waitingReadsAreLookedAtAgainWhenTheyAreAnswered() throws {
        var guarded = try AuthFixture()
        try guarded.add("bob", [keys(.read, "a")])
        let node = guarded.node
        let session = try guarded.session("bob")
        node.sendRequest(
            .roleRevoke, RoleRevokeRequest(name: "bob", permission: keys(.read, "a")).encoded)
        let request = RangeRequest(key: [0x61]).encoded
        let read = node.sendRequest(.range, request, session: session)
        node.finishAll()
        // It may be answered as of before the revocation, or be refused: never as of after.
        let late = node.sendRequest(.range, request, session: session)
        node.finishAll()
        #expect(node.frames(read).count == 1)
        #expect(try node.code(late) == .notPermitted)
    }

    /// #11651: members disagreed on the revision of rights and so on what to refuse.
    /// #13937: a refusal while carrying out left members at different places.
    @Test func membersAgreeWhateverIsRefused() throws {
        let cluster = TestCluster(3)
        let leader = cluster.elect()
        let other = try #require(cluster.nodes.first { $0.id != leader.id })
        func ask(_ node: TestMember, _ method: Wire::Method, _ body: some WireMessage) -> UInt32 {
            let call = node.sendRequest(method, body.encoded)
            cluster.settle()
            cluster.advance(60)
            return call
        }
        _ = ask(leader, .userAdd, UserAddRequest(name: "root", password: "r"))
        _ = ask(leader, .userGrantRole, UserGrantRoleRequest(name: "root", role: "root"))
        for node in [leader, other] {
            let call = ask(node, .authenticate, AuthenticateRequest(user: "root", password: "r"))
            #expect(node.types(call) == [.response])
        }
        _ = ask(other, .authEnable, AuthEnableRequest())
        _ = ask(leader, .userAdd, UserAddRequest(name: "bob", noPassword: true))
        _ = ask(leader, .roleAdd, RoleAddRequest(name: "b"))
        let permission = keys(.write, "a")
        _ = ask(leader, .roleGrant, RoleGrantRequest(name: "b", permission: permission))
        _ = ask(other, .userGrantRole, UserGrantRoleRequest(name: "bob", role: "b"))
        other.open(9)
        other.step(.identified(ClientConnectionID(rawValue: 9), .certificate(name: "bob")))
        // The follower's batch with the put waits while the leader takes the right away.
        let late = other.sendRequest(.put, put("a").encoded, session: 9)
        let letters = other.outbox
        other.outbox.removeAll()
        _ = ask(leader, .roleRevoke, RoleRevokeRequest(name: "b", permission: permission))
        other.outbox = letters + other.outbox
        for _ in 0..<20 { cluster.advance(60) }
        #expect(try other.code(late) == .notPermitted)
        let states = cluster.nodes.map(\.store)
        #expect(states.allSatisfy { $0.auth.revision == states[0].auth.revision })
        #expect(states.allSatisfy { $0.digest == states[0].digest })
        #expect(states.allSatisfy { $0.appliedIndex == states[0].appliedIndex })
    }

    @Test(
        arguments: [.secretsKeysGet, .secretsKeysAdd, .secretsKeysStatus, .userList]
            as [Wire::Method])
    func aLaggingMemberRefusesAnonymousCalls(method: Wire::Method) throws {
        let cluster = TestCluster(3)
        let leader = cluster.elect()
        let lagging = try #require(cluster.nodes.first { $0.id != leader.id })
        for _ in 0..<10 { cluster.advance(60) }
        cluster.partitioned = [lagging.id]
        let setup: [(Wire::Method, any WireMessage)] = [
            (.userAdd, UserAddRequest(name: "root", password: "r")),
            (.userGrantRole, UserGrantRoleRequest(name: "root", role: "root")),
            (.authenticate, AuthenticateRequest(user: "root", password: "r")),
            (.authEnable, AuthEnableRequest()),
        ]
        for (step, request) in setup {
            leader.sendRequest(step, request.encoded)
            cluster.settle()
            cluster.advance(60)
        }
        #expect(leader.store.auth.isEnabled && !lagging.store.auth.isEnabled)
        let call = lagging.sendRequest(method, [])
        cluster.partitioned = []
        for _ in 0..<100 where lagging.frames(call).isEmpty { cluster.advance(60) }
        #expect(try lagging.code(call) == .unauthenticated)
    }

    /// A batch that a member took before rights were asked for names nobody, and is refused.
    @Test func whatWasTakenBeforeEnablingIsRefused() throws {
        let guarded = try AuthFixture(TestMember())
        let node = guarded.node
        node.becomeLeader()
        try guarded.prepare()
        let enabling = node.sendRequest(.authEnable, [])
        let late = node.sendRequest(.put, put("a").encoded)
        node.finishAll()
        #expect(node.types(enabling) == [.response])
        #expect(try node.code(late) == .unauthenticated)
    }

    /// Taken with a user's name, carried out when names are no longer asked for.
    @Test func whatWasTakenBeforeDisablingIsDone() throws {
        let guarded = try AuthFixture()
        let node = guarded.node
        node.sendRequest(.authDisable, [])
        let late = node.sendRequest(.put, put("a").encoded)
        node.finishAll()
        #expect(node.types(late) == [.response])
        #expect(try node.get("a") == "\u{1}")
    }

    /// No client wraps a command as another's.
    @Test func nobodySpeaksForAnother() throws {
        var guarded = try AuthFixture()
        try guarded.add("bob", [])
        let node = guarded.node
        let wrapped = OnBehalf.wrapped(
            UInt32(Wire::Method.put.rawValue), put("a").encoded.span, user: "root", revision: 99)
        let session = try guarded.session("bob")
        for number: UInt32 in [0x1000, 0x1001, 0x1002, 0x1005] {
            node.store.request(
                connection: ClientConnectionID(rawValue: session), stream: 5000 + number,
                method: number,
                deadline: nil, body: wrapped.span, at: node.now)
            node.turn()
            #expect(try node.code(5000 + number) == .unknownMethod)
        }
    }

    @Test func wrappingKeepsWhatIsInside() throws {
        let bytes = OnBehalf.wrapped(7, [1, 2, 3].span, user: "bob", revision: 42)
        let unwrapped = OnBehalf(bytes.span)
        let read = try #require(unwrapped)
        #expect(read.user == "bob")
        #expect(read.revision == 42)
        #expect(read.method == 7)
        #expect(Array(bytes[read.body]) == [1, 2, 3])
        for count in 0..<17 { #expect(OnBehalf(Array(bytes[..<count]).span) == nil) }
    }

    /// Random bytes in place of a wrapping never let anything through.
    @Test func wrappingFuzz() {
        var generator = SeededGenerator(seed: 5, name: "wrapping")
        for _ in 0..<5_000 {
            let bytes = (0..<generator.below(40)).map { _ in UInt8(generator.below(256)) }
            guard let read = OnBehalf(bytes.span) else { continue }
            #expect(read.body.upperBound == bytes.count)
        }
    }
}
