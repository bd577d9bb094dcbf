import Base
import MVCC
import Raft
import Testing
import Wire

@testable import Store

@Suite struct AccessTests {
    @Test func nothingIsAskedUntilItIsEnabled() throws {
        let node = TestMember()
        node.becomeLeader()
        node.put("a", "1")
        node.finishAll()
        #expect(try node.get("a") == "1")
        let status: AuthStatusResponse = try node.answer(.authStatus, [])
        #expect(!status.enabled)
        #expect(status.caller == "")
    }

    @Test func withoutRootItIsNotEnabled() throws {
        let node = TestMember()
        node.becomeLeader()
        let early = node.sendRequest(.authEnable, [])
        #expect(try node.code(early) == .notPermitted)
        let _: UserResponse = try node.answer(
            .userAdd, UserAddRequest(name: "ann", password: "p").encoded)
        let _: UserResponse = try node.answer(
            .userGrantRole, UserGrantRoleRequest(name: "ann", role: "root").encoded)
        let _: AuthenticateResponse = try node.answer(
            .authenticate, AuthenticateRequest(user: "ann", password: "p").encoded)
        let rootless = node.sendRequest(.authEnable, [])
        node.finishAll()
        #expect(try node.code(rootless) == .invalidArgument)
    }

    /// Otherwise nobody could ever disable it again.
    @Test func whoEnablesMustBeRoot() throws {
        let guarded = try AuthFixture(TestMember())
        guarded.node.becomeLeader()
        try guarded.prepare()
        #expect(try guarded.outcome(anonymous: .authEnable, AuthEnableRequest()) == .notPermitted)
        try guarded.enable()
    }

    @Test func rootStays() throws {
        let guarded = try AuthFixture()
        let node = guarded.node
        let deleted = node.sendRequest(.userDelete, UserDeleteRequest(name: "root").encoded)
        let stripped = node.sendRequest(
            .userRevokeRole, UserRevokeRoleRequest(name: "root", role: "root").encoded)
        let changed = node.sendRequest(
            .roleRevoke,
            RoleRevokeRequest(name: "root", permission: right(.inspect)).encoded)
        let gone = node.sendRequest(.roleDelete, RoleDeleteRequest(name: "root").encoded)
        node.finishAll()
        for call in [deleted, stripped, changed, gone] {
            #expect(try node.code(call) == .invalidArgument)
        }
        let _: AuthStatusResponse = try node.answer(.authDisable, [])
        let _: UserListResponse = try node.answer(
            .userDelete, UserDeleteRequest(name: "root").encoded)
    }

    @Test func anonymousMayOnlyAskWhoItIs() throws {
        let guarded = try AuthFixture()
        #expect(try guarded.outcome(anonymous: .authStatus, AuthStatusRequest()) == .none)
        #expect(try guarded.outcome(anonymous: .range, get("a")) == .unauthenticated)
        #expect(try guarded.outcome(anonymous: .put, put("a")) == .unauthenticated)
        #expect(try guarded.outcome(anonymous: .status, StatusRequest()) == .unauthenticated)
        #expect(try guarded.outcome(anonymous: .userList, UserListRequest()) == .unauthenticated)
    }

    @Test func usersAndRolesAreListed() throws {
        let guarded = try AuthFixture()
        try guarded.add("bob", [keys(.read, "b"), keys(.readWrite, "a", to: "c")])
        let users: UserListResponse = try guarded.node.answer(.userList, [])
        #expect(users.names == ["bob", "root"])
        let roles: RoleListResponse = try guarded.node.answer(.roleList, [])
        #expect(roles.names == ["bob", "root"])
        let role: RoleResponse = try guarded.node.answer(
            .roleGet, RoleGetRequest(name: "bob").encoded)
        #expect(role.permissions.map(\.key) == [[97], [98]])
        let user: UserResponse = try guarded.node.answer(
            .userGet, UserGetRequest(name: "bob").encoded)
        #expect(user.roles == ["bob"])
        #expect(user.hasPassword)
        let root: RoleResponse = try guarded.node.answer(
            .roleGet, RoleGetRequest(name: "root").encoded)
        #expect(root.permissions.count == 6)
    }

    @Test func aRoleThatIsDeletedIsNobodysAnyMore() throws {
        var guarded = try AuthFixture()
        try guarded.add("bob", [keys(.readWrite, "a")])
        #expect(try guarded.outcome("bob", .put, put("a")) == .none)
        let _: RoleListResponse = try guarded.node.answer(
            .roleDelete, RoleDeleteRequest(name: "bob").encoded)
        #expect(try guarded.outcome("bob", .put, put("a")) == .notPermitted)
        let _: RoleResponse = try guarded.node.answer(
            .roleAdd, RoleAddRequest(name: "bob").encoded)
        let user: UserResponse = try guarded.node.answer(
            .userGet, UserGetRequest(name: "bob").encoded)
        #expect(user.roles == [])
    }

    @Test func whatIsNotThereIsToldByName() throws {
        let guarded = try AuthFixture()
        let node = guarded.node
        let asked: [(Wire::Method, [UInt8], ErrorCode)] = [
            (.userGet, UserGetRequest(name: "x").encoded, .userNotFound),
            (.userDelete, UserDeleteRequest(name: "x").encoded, .userNotFound),
            (.userPassword, UserPasswordRequest(name: "x", password: "p").encoded, .userNotFound),
            (.userGrantRole, UserGrantRoleRequest(name: "root", role: "x").encoded, .roleNotFound),
            (.roleGet, RoleGetRequest(name: "x").encoded, .roleNotFound),
            (.roleDelete, RoleDeleteRequest(name: "x").encoded, .roleNotFound),
            (.userAdd, UserAddRequest(name: "root", password: "p").encoded, .userExists),
            (.roleAdd, RoleAddRequest(name: "root").encoded, .roleExists),
            (.userAdd, UserAddRequest(name: "", password: "p").encoded, .invalidArgument),
            (.userAdd, UserAddRequest(name: "a\n", password: "p").encoded, .invalidArgument),
            (.userAdd, UserAddRequest(name: "a").encoded, .invalidArgument),
            (
                .userAdd, UserAddRequest(name: "a", password: "p", noPassword: true).encoded,
                .invalidArgument
            ),
            (
                .userAdd, UserAddRequest(name: "a", noPassword: true, verifier: [1]).encoded,
                .invalidArgument
            ),
            (
                .userAdd,
                UserAddRequest(name: String(repeating: "a", count: 129), password: "p").encoded,
                .invalidArgument
            ),
            (
                .userAdd,
                UserAddRequest(name: "a", password: String(repeating: "p", count: 1025)).encoded,
                .invalidArgument
            ),
        ]
        for (method, body, code) in asked {
            let call = node.sendRequest(method, body)
            node.finishAll()
            #expect(try node.code(call) == code, "\(method) \(body)")
        }
    }

    /// A range without keys would be a permission for nothing, or by some readings for everything.
    @Test func anEmptyRangeIsNotGranted() throws {
        let guarded = try AuthFixture()
        try guarded.add("bob", [])
        for permission in [
            keys(.read, "b", to: "a"), keys(.read, "b", to: "b"), keys(.read, ""), right(.noRight),
            right(.unrecognized(77)),
            Permission(space: .unrecognized(9), mode: .read, key: [97]),
            Permission(space: .keys, mode: .unrecognized(9), key: [97]),
        ] {
            let call = guarded.node.sendRequest(
                .roleGrant, RoleGrantRequest(name: "bob", permission: permission).encoded)
            guarded.node.finishAll()
            #expect(try [.invalidArgument, .keyEmpty].contains(guarded.node.code(call)))
        }
        let none = guarded.node.sendRequest(.roleGrant, RoleGrantRequest(name: "bob").encoded)
        guarded.node.finishAll()
        #expect(try guarded.node.code(none) == .invalidArgument)
    }

    @Test func aRoleThatGrantsTooLittleSaysWhat() throws {
        var guarded = try AuthFixture()
        try guarded.add("bob", [keys(.read, "a", to: "c")])
        let session = try guarded.session("bob")
        let call = guarded.node.sendRequest(.range, get("a", to: "d").encoded, session: session)
        let error = try guarded.node.last(call, as: WireError.self)
        #expect(error.code == .notPermitted)
        #expect(
            error.message
                == "permission denied: user 'bob' may not read all keys from 'a' up to but not including 'd'"
        )
    }

    @Test func aPermissionOfTheSameRangeReplacesTheMode() throws {
        var guarded = try AuthFixture()
        try guarded.add("bob", [keys(.readWrite, "a")])
        try guarded.grant("bob", keys(.read, "a"))
        #expect(try guarded.outcome("bob", .put, put("a")) == .notPermitted)
        #expect(try guarded.outcome("bob", .range, get("a")) == .none)
        try guarded.revoke("bob", keys(.write, "a"))
        #expect(try guarded.outcome("bob", .range, get("a")) == .notPermitted)
        let again = guarded.node.sendRequest(
            .roleRevoke, RoleRevokeRequest(name: "bob", permission: keys(.read, "a")).encoded)
        guarded.node.finishAll()
        #expect(try guarded.node.code(again) == .invalidArgument)
    }

    @Test func certificatesAndProcessesAreUsersByName() throws {
        var settings = Store::Settings()
        settings.unixUsers = [.init(uid: 1000, user: "bob")]
        let guarded = try AuthFixture(TestMember(settings: settings))
        let node = guarded.node
        node.becomeLeader()
        try guarded.prepare()
        try guarded.add("bob", [keys(.readWrite, "b")])
        try guarded.enable()
        func outcome(_ session: UInt64, _ caller: Caller, _ key: String) throws -> ErrorCode {
            node.open(session)
            node.step(.identified(ClientConnectionID(rawValue: session), caller))
            let call = node.sendRequest(.put, put(key).encoded, session: session)
            node.finishAll()
            return node.types(call) == [.response] ? .none : try node.code(call)
        }
        #expect(try outcome(11, .unix(uid: 0), "x") == .none)
        #expect(try outcome(12, .unix(uid: 1000), "b") == .none)
        #expect(try outcome(13, .unix(uid: 1000), "x") == .notPermitted)
        #expect(try outcome(14, .unix(uid: 1001), "b") == .unauthenticated)
        #expect(try outcome(15, .certificate(name: "bob"), "b") == .none)
        #expect(try outcome(16, .certificate(name: "eve"), "b") == .unauthenticated)
        #expect(try outcome(17, .certificate(name: ""), "b") == .unauthenticated)
    }

    @Test func streamsEndWhenTheirRightIsRevoked() throws {
        var guarded = try AuthFixture()
        try guarded.add("bob", [keys(.read, "a", to: "c"), keys(.read, "x")])
        let session = try guarded.session("bob")
        let node = guarded.node
        let wide = node.sendRequest(
            .watch, WatchRequest(key: [97], rangeEnd: [99]).encoded, session: session)
        let narrow = node.sendRequest(.watch, WatchRequest(key: [0x78]).encoded, session: session)
        node.turn()
        node.put("a", "1")
        node.finishAll()
        #expect(node.types(wide) == [.stream, .stream])
        try guarded.revoke("bob", keys(.read, "a", to: "c"))
        #expect(try node.code(wide) == .notPermitted)
        node.put("a", "2")
        node.put("x", "3")
        node.finishAll()
        #expect(node.types(wide) == [.stream, .stream, .error])
        #expect(node.types(narrow) == [.stream, .stream])
    }

    @Test func aRangeUnderWayEndsWhenItsRightIsRevoked() throws {
        var guarded = try AuthFixture()
        let node = guarded.node
        for number in 0..<4 {
            let _: PutResponse = try node.answer(
                .put,
                PutRequest(key: [97, UInt8(number)], value: .init(repeating: 7, count: 60_000))
                    .encoded)
        }
        try guarded.add("bob", [keys(.read, "a", to: "b")])
        let session = try guarded.session("bob")
        node.step(.closed(ClientConnectionID(rawValue: session)))
        node.open(session, streamCredit: 70_000)
        let login = node.sendRequest(
            .authenticate, AuthenticateRequest(user: "bob", password: "bob").encoded,
            session: session)
        node.finishAll()
        #expect(node.types(login) == [.response])
        let range = RangeRequest(key: [97], rangeEnd: [98], serializable: true, chunked: true)
        let call = node.sendRequest(.range, range.encoded, session: session)
        #expect(node.types(call) == [.stream])
        try guarded.revoke("bob", keys(.read, "a", to: "b"))
        #expect(try node.code(call) == .notPermitted)
    }

    /// Streams of those who are nobody end when rights begin to be asked for.
    @Test func enablingEndsStreamsOfNobody() throws {
        let guarded = try AuthFixture(TestMember())
        guarded.node.becomeLeader()
        try guarded.prepare()
        guarded.node.open(50)
        let watch = guarded.node.sendRequest(.watch, WatchRequest(key: [97]).encoded, session: 50)
        let roots = guarded.node.sendRequest(.watch, WatchRequest(key: [97]).encoded)
        try guarded.enable()
        #expect(try guarded.node.code(watch) == .unauthenticated)
        #expect(guarded.node.types(roots) == [.stream])
    }

    /// Let in, but the right is taken away by an earlier entry of the log.
    @Test func aKeepAliveIsLookedAtAgainWhenItIsCarriedOut() throws {
        var guarded = try AuthFixture()
        let node = guarded.node
        try guarded.add("bob", [keys(.readWrite, "a")])
        try guarded.add("eve", [keys(.readWrite, "a"), keys(.readWrite, "b")])
        try node.grant(5, 10)
        try node.grant(6, 10)
        node.put("a", "1", lease: 5)
        node.put("b", "1", lease: 6)
        node.finishAll()
        #expect(try guarded.outcome("bob", .leaseKeepAlive, keepAlive(6)) == .notPermitted)
        let (bob, eve) = (try guarded.session("bob"), try guarded.session("eve"))
        node.advance(6_000)
        node.finishAll()

        let revocation = RoleRevokeRequest(name: "bob", permission: keys(.readWrite, "a"))
        node.enqueueRequest(9_001, .roleRevoke, revocation.encoded)
        node.enqueueRequest(9_002, .leaseKeepAlive, keepAlive(5).encoded, session: bob)
        node.enqueueRequest(9_003, .leaseKeepAlive, keepAlive(6).encoded, session: eve)
        node.turn()
        node.finishAll()
        #expect(node.types(9_001) == [.response])
        #expect(try node.code(9_002) == .notPermitted)
        let kept: LeaseKeepAliveResponse = try node.last(9_003)
        #expect(kept.id == 6 && kept.ttl == 10)
        let renewals = node.commands.filter { $0.method == InternalMethod.renewNamedLeases }
        #expect(renewals.map(\.size) == [2 * (14 + 3 + 8)])
        node.advance(5_000)
        node.finishAll()
        #expect(try node.leases() == [6])
    }

    @Test func aKeepAliveOfOneWhoWasChangedMeanwhileIsRefused() throws {
        var guarded = try AuthFixture()
        let node = guarded.node
        try guarded.add("bob", [])
        try node.grant(5)
        let bob = try guarded.session("bob")
        node.enqueueRequest(9_001, .userDelete, UserDeleteRequest(name: "bob").encoded)
        node.enqueueRequest(9_002, .leaseKeepAlive, keepAlive(5).encoded, session: bob)
        node.turn()
        node.finishAll()
        #expect(try node.code(9_002) == .unauthenticated)
    }

    /// Let in when nobody asked for rights; when it is carried out, they are asked for.
    @Test func aKeepAliveOfNobodyIsRefusedOnceRightsAreAskedFor() throws {
        let guarded = try AuthFixture(TestMember())
        let node = guarded.node
        node.becomeLeader()
        try guarded.prepare()
        try node.grant(5, 10)
        node.advance(6_000)
        node.finishAll()
        node.open(50)
        node.enqueueRequest(9_001, .authEnable, [])
        node.enqueueRequest(9_002, .leaseKeepAlive, keepAlive(5).encoded, session: 50)
        node.turn()
        node.finishAll()
        #expect(node.types(9_001) == [.response])
        #expect(try node.code(9_002) == .unauthenticated)
        node.advance(5_000)
        node.finishAll()
        #expect(try node.leases() == [])
    }

    private func keepAlive(_ id: Int64) -> LeaseKeepAliveRequest { LeaseKeepAliveRequest(id: id) }

    @Test func everythingIsInTheCheckpointAndTheDigest() throws {
        let guarded = try AuthFixture()
        try guarded.add("bob", [keys(.read, "a")])
        let state = guarded.node.store.mvcc
        var copy = state
        let before = copy.digest
        copy.set(role: "bob", RoleRecord())
        #expect(copy.digest != before)
        let reread = AuthStore(state)
        #expect(reread.revision == guarded.node.store.auth.revision)
        #expect(reread.isEnabled)
    }
}

@Suite struct PasswordTests {
    @Test func wrongNamesAndWrongPasswordsAreNotToldApart() throws {
        let guarded = try AuthFixture()
        try guarded.add("bob", [])
        let node = guarded.node
        var answers: [WireError] = []
        for (user, password) in [("bob", "x"), ("eve", "x"), ("", "x"), ("bob", "")] {
            node.open(60)
            let call = node.sendRequest(
                .authenticate, AuthenticateRequest(user: user, password: password).encoded,
                session: 60)
            // Work is done for each of them alike.
            #expect(node.passwordJobs.count == 1)
            node.finishAll()
            answers.append(try node.last(call, as: WireError.self))
        }
        #expect(answers.allSatisfy { $0 == answers[0] })
        #expect(answers[0].code == .unauthenticated)
    }

    /// The empty verifier of a user without password matches nothing.
    @Test func aUserWithoutPasswordDoesNotSignIn() throws {
        let guarded = try AuthFixture()
        let node = guarded.node
        let _: UserResponse = try node.answer(
            .userAdd, UserAddRequest(name: "bob", noPassword: true).encoded)
        for password in ["", "bob"] {
            let call = node.sendRequest(
                .authenticate, AuthenticateRequest(user: "bob", password: password).encoded)
            node.finishAll()
            #expect(try node.code(call) == .unauthenticated)
        }
    }

    @Test func theLogHoldsNoPassword() throws {
        let guarded = try AuthFixture(TestMember())
        guarded.node.becomeLeader()
        let secret = "correct horse battery staple"
        let call = guarded.node.sendRequest(
            .userAdd, UserAddRequest(name: "root", password: secret).encoded)
        let again = guarded.node.sendRequest(
            .userPassword, UserPasswordRequest(name: "root", password: secret).encoded)
        var passwords: [[UInt8]] = []
        for job in guarded.node.passwordJobs {
            guard case .derive(let number, let password) = job else { continue }
            passwords.append(password)
            guarded.node.step(.passwordDerived(job: number, verifier: [1, 2, 3]))
        }
        guarded.node.finishAll()
        #expect(passwords == [Array(secret.utf8), Array(secret.utf8)])
        #expect(guarded.node.types(call) == [.response])
        #expect(guarded.node.types(again) == [.response])
        for entry in guarded.node.applied {
            guard case .commands(let payload) = entry.body else { continue }
            #expect(!String(decoding: payload, as: UTF8.self).contains("horse"))
        }
    }

    @Test func aChangedPasswordEndsWhatWasSignedInWithTheOldOne() throws {
        var guarded = try AuthFixture()
        try guarded.add("bob", [keys(.readWrite, "a")])
        #expect(try guarded.outcome("bob", .put, put("a")) == .none)
        let _: UserResponse = try guarded.node.answer(
            .userPassword, UserPasswordRequest(name: "bob", password: "new").encoded)
        #expect(try guarded.outcome("bob", .put, put("a")) == .unauthenticated)
        let session = try guarded.session("bob")
        let call = guarded.node.sendRequest(
            .authenticate, AuthenticateRequest(user: "bob", password: "new").encoded,
            session: session)
        guarded.node.finishAll()
        #expect(guarded.node.types(call) == [.response])
        #expect(try guarded.outcome("bob", .put, put("a")) == .none)
    }

    @Test func aUserOfTheSameNameIsNotTheSameUser() throws {
        var guarded = try AuthFixture()
        try guarded.add("bob", [])
        #expect(try guarded.outcome("bob", .status, StatusRequest()) == .none)
        let _: UserListResponse = try guarded.node.answer(
            .userDelete, UserDeleteRequest(name: "bob").encoded)
        #expect(try guarded.outcome("bob", .status, StatusRequest()) == .unauthenticated)
        let _: UserResponse = try guarded.node.answer(
            .userAdd, UserAddRequest(name: "bob", password: "bob").encoded)
        #expect(try guarded.outcome("bob", .status, StatusRequest()) == .unauthenticated)
    }

    @Test func aUserMayChangeItsOwnPasswordOnly() throws {
        var guarded = try AuthFixture()
        try guarded.add("bob", [])
        try guarded.add("eve", [])
        let own = UserPasswordRequest(name: "bob", password: "bob")
        #expect(try guarded.outcome("eve", .userPassword, own) == .notPermitted)
        #expect(try guarded.outcome("bob", .userPassword, own) == .none)
    }

    @Test func noMoreThanSomeWait() throws {
        let guarded = try AuthFixture()
        let node = guarded.node
        let body = AuthenticateRequest(user: "eve", password: "x").encoded
        var calls: [UInt32] = []
        for session in UInt64(200)..<220 {
            node.open(session)
            for _ in 0..<5 { calls.append(node.sendRequest(.authenticate, body, session: session)) }
        }
        #expect(node.passwordJobs.count == Store::Limits.waitingPasswords)
        let refused = try calls.filter { !node.frames($0).isEmpty }.map { try node.code($0) }
        #expect(refused.count == 100 - Store::Limits.waitingPasswords)
        #expect(refused.allSatisfy { $0 == .overloaded })
        let first = calls[0..<5].filter { !node.frames($0).isEmpty }
        #expect(first.count == 5 - Store::Limits.waitingPasswordsOfConnection)
        node.finishAll()
        #expect(calls.allSatisfy { node.frames($0).count == 1 })
    }
}
