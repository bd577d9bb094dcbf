import Base
import MVCC
import Raft
import Testing
import Wire

@testable import Store

/// What happens at bounds of the room that no other test comes to.
@Suite struct LimitTests {
    // MARK: Reading the disk again

    private func scrubbing(_ rate: UInt64) throws -> TestMember {
        let node = TestMember(settings: .init(scrub: .bytesPerSecond(rate)))
        node.becomeLeader()
        for _ in 0..<200 where node.scrubs.isEmpty { node.advance(500) }
        #expect(node.scrubs.count == 1)
        return node
    }

    @Test func aScrubThatIsWaitedForKeepsToItsOwnRate() throws {
        let node = try scrubbing(1000)
        let slow = ScrubResult(bytes: 10_000, checked: 1)
        node.step(.scrubbed(slow, .log(next: nil)))
        #expect(node.store.scrub.due == node.now + .seconds(10))
        let _: ScrubResponse = try node.answer(.scrub, ScrubRequest(now: true).encoded)
        let quick = ScrubResult(bytes: 3 * Int(Store::Limits.quickScrub), checked: 1)
        node.step(.scrubbed(quick, .state(next: [1])))
        #expect(node.store.scrub.due == node.now + .seconds(3))
    }

    @Test func aPassBeginsADayAfterTheOneBefore() throws {
        let node = try scrubbing(1 << 20)
        let started = node.store.scrub.started
        let found = ScrubResult(bytes: 1, checked: 1)
        node.step(.scrubbed(found, .log(next: nil)))
        node.advance(1000)
        node.step(.scrubbed(found, .state(next: [])))
        #expect(node.store.scrub.passes == 1)
        #expect(node.store.scrub.due == started + Store::Limits.scrubPass)
    }

    @Test func aPassThatTookADayIsFollowedAfterAPause() throws {
        let node = try scrubbing(1 << 20)
        let found = ScrubResult(bytes: 1, checked: 1)
        node.step(.scrubbed(found, .log(next: nil)))
        node.advance(1000)
        node.advance(Store::Limits.scrubPass.nanoseconds / 1_000_000)
        node.step(.scrubbed(found, .state(next: [])))
        #expect(node.store.scrub.due == node.now + Store::Limits.scrubPause)
    }

    // MARK: Comparing and mending

    /// Takes from a member's mail what is of this kind; how many there were.
    private func take(_ node: TestMember, _ isWanted: (PeerMessage.Choice?) -> Bool) -> Int {
        let before = node.outbox.count
        node.outbox.removeAll { letter in
            isWanted((try? PeerMessage(decoding: letter.bytes.span))?.body)
        }
        return before - node.outbox.count
    }

    @Test func whoNeedsAFreshStateAsksOnceASecond() throws {
        let cluster = TestCluster(3)
        let leader = cluster.settled()
        let odd = cluster.others(than: leader)[0]
        odd.step(.stateDamaged("a record of the state"))
        var asked: [Instant] = []
        for _ in 0..<80 {
            let count = take(odd) { body in
                if case .repairRequest? = body { true } else { false }
            }
            for _ in 0..<count { asked.append(odd.now) }
            cluster.settle()
            for node in cluster.nodes { node.advance(50) }
        }
        let gaps = zip(asked, asked.dropFirst()).map { $1.since($0) }
        #expect(asked.count >= 4)
        #expect(gaps.allSatisfy { $0 == Store::Limits.repairInterval })
    }

    @Test func digestsAreJudgedWithoutThoseWhoDoNotReport() throws {
        let settings = Store::Settings(digestEntries: 10, digestInterval: .seconds(1000))
        let cluster = TestCluster(3, settings: settings)
        let leader = cluster.settled()
        let away = cluster.others(than: leader)[0]
        cluster.partitioned = [away.id]
        for number in 0..<10 where leader.store.digests.round == nil {
            leader.put("k\(number)", "v")
            cluster.settle()
            cluster.advance(10)
        }
        let began = try #require(leader.store.digests.round).started
        var queries: [Instant] = []
        while leader.store.digests.round != nil, leader.now < began + .seconds(60) {
            for node in cluster.nodes { node.advance(50) }
            let count = take(leader) { body in
                if case .digestQuery? = body { true } else { false }
            }
            for _ in 0..<count { queries.append(leader.now) }
            cluster.settle()
        }
        let soonest = began + Store::Limits.digestRound
        #expect(leader.now >= soonest && leader.now < soonest + Store::Limits.digestTimeout)
        let gaps = zip(queries, queries.dropFirst()).map { $1.since($0) }
        #expect(queries.count >= 8)
        #expect(gaps.allSatisfy { $0 >= Store::Limits.digestTimeout })
    }

    // MARK: Keeping alive, ending

    @Test func oneCommandKeepsSoManyLeasesAlive() {
        var waiting = KeepAlives()
        let most = Store::Limits.renewedLeases
        for lease in 0...Int64(most) { waiting.append(asker(lease), of: .anonymous) }
        waiting.append(asker(0), of: .anonymous)
        let first = waiting.next(limit: most)
        #expect(first.groups.map(\.leases.count) == [most] && first.waiters.count == most)
        let second = waiting.next(limit: most)
        #expect(second.groups.map(\.leases) == [[Int64(most), 0]])
    }

    /// Names fill a command, too.
    @Test func aCommandOfManyUsersIsNoLonger() {
        var waiting = KeepAlives()
        let most = Store::Limits.renewedLeases
        for number in 0..<most {
            let name = String(repeating: "n", count: 120) + String(number)
            waiting.append(asker(7), of: .init(user: name, revision: 3))
        }
        let next = waiting.next(limit: most)
        let body = Renewal.encoded(next.groups, named: true)
        #expect(next.waiters.count == next.groups.count && next.waiters.count < most / 10)
        #expect(body.count <= 8 * most + 256)
        #expect(Renewal.named(body.span) == next.groups)
    }

    private func asker(_ lease: Int64) -> KeepAlives.Waiter {
        .init(
            session: ClientConnectionID(rawValue: 1), stream: 1, deadline: .never, leaves: .never,
            lease: lease)
    }

    @Test func sessionsEndSoManyAtATime() throws {
        let node = TestMember()
        node.becomeLeader()
        let most = Store::Limits.expiringSessions
        for id in 1...(most + 1) {
            node.enqueueRequest(
                UInt32(50_000 + id), .sessionOpen,
                SessionOpenRequest(ttl: 1, id: Int64(id)).encoded)
        }
        node.turn()
        node.finishAll()
        #expect(node.store.sessionCount == Int64(most + 1))
        for _ in 0..<4 {
            node.advance(1000)
            node.finishAll()
        }
        let ends = node.commands.filter { $0.method == InternalMethod.expireSessions }
        #expect(ends.map(\.size) == [8 * most, 8])
        #expect(node.store.sessionCount == 0)
    }

    // MARK: Lines

    @Test func soManyWaitForLocks() throws {
        let node = TestMember()
        node.becomeLeader()
        for id in [10, 11] as [Int64] { try node.grant(id) }
        node.lock("door", 10)
        let line = node.store.lockQueues.add(Array("other/".utf8))
        for stream in 0..<UInt32(Store::Limits.lockWaiters) {
            let call = CallKey(session: ClientConnectionID(rawValue: 9), stream: stream)
            node.store.lockQueues.waiters[call] = LockQueues.Waiter(
                method: 27, line: line, key: [], create: 0, deadline: .never)
        }
        #expect(try node.code(node.lock("door", 11)) == .overloaded)
        #expect(try node.keys("door/") == ["door/a"])
    }

    @Test func soManyObserve() throws {
        let node = TestMember()
        node.becomeLeader()
        let line = node.store.lockQueues.add(Array("other/".utf8))
        for stream in 0..<UInt32(Store::Limits.observers) {
            let call = CallKey(session: ClientConnectionID(rawValue: 9), stream: stream)
            node.store.lockQueues.observers[call] = LockQueues.Observer(method: 41, line: line)
        }
        let request = ElectionObserveRequest(name: [97])
        let call = node.sendRequest(.electionObserve, request.encoded)
        node.finishAll()
        #expect(try node.code(call) == .overloaded)
    }

    // MARK: Between members

    @Test func soManyForwardsAreRemembered() {
        var seen = SeenForwards()
        let most = UInt64(Store::Limits.rememberedForwards)
        for first in 0...most { seen.insert(.init(origin: 1, first: first), in: Term(rawValue: 2)) }
        #expect(!seen.contains(.init(origin: 1, first: 0), in: Term(rawValue: 2)))
        #expect(seen.contains(.init(origin: 1, first: 1), in: Term(rawValue: 2)))
        #expect(seen.contains(.init(origin: 1, first: most), in: Term(rawValue: 2)))
    }

    // MARK: Users, roles, quotas

    private func refusal(
        _ node: TestMember, _ method: Wire::Method, _ body: some WireMessage
    ) throws -> String {
        let call = node.sendRequest(method, body.encoded)
        node.finishAll()
        #expect(try node.code(call) == .invalidArgument)
        return try node.errorMessage(call)
    }

    private func change(_ node: TestMember, _ body: (inout AccessRecord) -> Void) {
        var state = node.store.mvcc
        node.store.auth.update(&state, body)
        node.store.mvcc = state
    }

    @Test func soManyUsersAndRoles() throws {
        let node = TestMember()
        node.becomeLeader()
        change(node) {
            $0.users = Int64(Store::Limits.users)
            $0.roles = Int64(Store::Limits.roles)
        }
        let user = UserAddRequest(name: "bob", password: "p")
        #expect(
            try refusal(node, .userAdd, user) == "too many users: the limit is 10000")
        let role = RoleAddRequest(name: "bob")
        #expect(
            try refusal(node, .roleAdd, role) == "too many roles: the limit is 10000")
        change(node) {
            $0.users -= 1
            $0.roles -= 1
        }
        let _: UserResponse = try node.answer(.userAdd, user.encoded)
        let _: RoleResponse = try node.answer(.roleAdd, role.encoded)
    }

    @Test func soManyRolesOfAUserAndPermissionsOfARole() throws {
        let node = TestMember()
        node.becomeLeader()
        let roles = (0..<Store::Limits.rolesOfUser).map { "r\($0)" }
        let permissions = (0..<Store::Limits.permissionsOfRole).map { keys(.read, "k\($0)") }
        change(node) { _ in }
        node.store.mvcc.set(user: "bob", UserRecord(roles: roles))
        node.store.mvcc.set(role: "full", RoleRecord(permissions: permissions))
        let grant = UserGrantRoleRequest(name: "bob", role: "full")
        #expect(
            try refusal(node, .userGrantRole, grant)
                == "user 'bob' has too many roles: the limit is 256")
        let more = RoleGrantRequest(name: "full", permission: keys(.read, "z"))
        #expect(
            try refusal(node, .roleGrant, more)
                == "role 'full' has too many permissions: the limit is 4096")
        // In the place of one that it has.
        let same = RoleGrantRequest(name: "full", permission: keys(.write, "k0"))
        let _: RoleResponse = try node.answer(.roleGrant, same.encoded)
    }

    @Test func soManyQuotas() throws {
        let node = TestMember()
        node.becomeLeader()
        for number in 0..<Store::Limits.quotas {
            let quota = Quota(prefix: Array("p\(number)/".utf8), keys: 1)
            node.store.mvcc.setRecord(.access, quota.recordKey.span, quota.encoded)
        }
        node.store.quotas = Quotas(node.store.mvcc)
        func set(_ prefix: String) -> QuotaSetRequest {
            QuotaSetRequest(quota: Quota(prefix: Array(prefix.utf8), keys: 2))
        }
        #expect(
            try refusal(node, .quotaSet, set("q/"))
                == "too many quotas: the limit is 1000")
        let _: QuotaListResponse = try node.answer(.quotaSet, set("p0/").encoded)
    }

    // MARK: Words

    @Test func aLineOfAuditNamesSoManyKeys() {
        let most = Store::Limits.auditedKeys
        let request = TxnRequest(
            success: (0..<most + 2).map { number in
                Operation(operation: .put(put("k\(number)")))
            })
        let words = Audit.subject(Wire::Method.txn.number, request.encoded.span)
        #expect(words.hasSuffix("write the key 'k\(most - 1)' and 2 more"))
    }

    @Test func aLongKeyIsQuotedInPart() {
        let most = Store::Limits.quoted
        let key = [UInt8](repeating: 0x61, count: most)
        #expect(Quoted.text(key) == "'\(String(repeating: "a", count: most))'")
        #expect(Quoted.text(key + [0x61]) == "'\(String(repeating: "a", count: most))…'")
    }
}
