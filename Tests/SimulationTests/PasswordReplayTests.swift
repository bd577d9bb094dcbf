import Base
import MVCC
import Raft
import Store
import Testing
import WAL
import Wire

@testable import Simulation

/// A recording is done again through requests whose passwords are not in it.
@Suite struct PasswordReplayTests {
    /// One member alone, whose disk and passwords are done at once.
    private struct Member {
        var store: Store
        var now = Instant(nanoseconds: 1_000_000_000)
        var stream: UInt32 = 0
        let client = ClientConnectionID(rawValue: 1)

        init() {
            let tables = MemoryTables()
            var state = MVCC(tables: tables)
            state.membership = encodedMembership(
                [
                    Store::Member(
                        id: MemberID(rawValue: 1), name: "m1", peerAddress: "p1",
                        clientAddresses: [])
                ], cluster: 7)
            state.freeze().write(into: tables)
            var settings = Store::Settings()
            settings.scrub = .off
            store = Store(
                identity: Store::Identity(
                    cluster: 7, member: MemberID(rawValue: 1), name: "m1", version: "1.2.3"),
                settings: settings,
                recovered: Recovered(
                    wal: WAL(identity: WAL.Identity(cluster: 7, member: 1)),
                    records: [], hardState: HardState(term: .zero, vote: nil), tables: tables),
                incarnation: 5, seed: 1, now: now)
            step(.opened(client, streamCredit: 1 << 20, connectionCredit: 1 << 20))
            while store.role != .leader {
                now = now + .milliseconds(20)
                step(.tick)
            }
        }

        mutating func step(_ event: Store::Event) {
            store.step(event, at: now)
            turn()
        }

        mutating func ask(_ method: Wire::Method, _ body: [UInt8]) {
            stream += 1
            store.request(
                connection: client, stream: stream,
                method: UInt32(bitPattern: method.rawValue), deadline: nil, body: body.span,
                at: now)
            turn()
        }

        private mutating func turn() {
            repeat {
                store.endTurn(at: now)
                let effects = store.effects
                store.effects.clear()
                for job in effects.log {
                    switch job {
                    case .write: step(.logWritten)
                    case .save: step(.slotsSaved)
                    case .tidy: break
                    }
                }
                for job in effects.passwords { work(job) }
            } while store.wantsTurn
        }

        /// A password's verifier is its bytes from the last on.
        private mutating func work(_ job: PasswordJob) {
            switch job {
            case .derive(let job, let password):
                step(.passwordDerived(job: job, verifier: password.reversed()))
            case .verify(let job, let password, let verifier):
                step(.passwordVerified(job: job, matches: verifier == password.reversed()))
            }
        }
    }

    @Test func passwordsAreReplayedByStandIns() throws {
        var member = Member()
        let secret = "correct horse"
        member.ask(.userAdd, UserAddRequest(name: "root", password: secret).encoded)
        member.ask(.userGrantRole, UserGrantRoleRequest(name: "root", role: "root").encoded)
        member.ask(.authEnable, AuthEnableRequest().encoded)
        member.ask(.authenticate, AuthenticateRequest(user: "root", password: "wrong").encoded)
        member.ask(.authenticate, AuthenticateRequest(user: "root", password: secret).encoded)
        member.ask(.userPassword, UserPasswordRequest(name: "root", password: "another").encoded)
        member.ask(.authenticate, AuthenticateRequest(user: "root", password: "another").encoded)
        member.ask(.userAdd, UserAddRequest(name: "ann", password: "annie's").encoded)
        let bytes = member.store.recording
        let text = String(decoding: bytes, as: UTF8.self)
        for word in [secret, "wrong", "another", "annie's"] { #expect(!text.contains(word)) }
        #expect(text.contains("*************"))
        let recording = try Recording(bytes)
        #expect(recording.isWhole)
        let report = Replay.run(recording)
        #expect(report.outcome == .same, "\(report.text)")
        #expect(report.turns > 10)
        // What came of a password matters.
        var other = recording
        let place = try #require(
            other.events.firstIndex {
                if case .passwordVerified(_, true) = $0.what { true } else { false }
            })
        guard case .passwordVerified(let job, _) = other.events[place].what else { return }
        other.events[place].what = .passwordVerified(job: job, matches: false)
        guard case .differs = Replay.run(other).outcome else {
            Issue.record("a password that was right could as well be wrong")
            return
        }
    }

    @Test func whatMakesNoSenseIsLeftOut() throws {
        var member = Member()
        member.ask(.userAdd, Array("a password".utf8))
        member.ask(.put, [])
        guard case .sameUntilGap = Replay.run(try Recording(member.store.recording)).outcome else {
            Issue.record("the gap was not told")
            return
        }
    }
}
