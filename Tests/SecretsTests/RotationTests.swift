import Base
import Passwords
import Secrets
import Testing
import Wire

@Suite struct RotationPlanTests {
    private func member(_ name: String, _ held: [Int64], isUp: Bool = true) -> MemberSecretsKeys {
        MemberSecretsKeys(
            name: name, isVoter: true, reachable: isUp, reported: true, rotates: true, held: held)
    }

    /// The members are m1, m2 and so on; nil stands for one that is down with key 1.
    private func status(
        _ held: [[Int64]?], _ record: KeyRotation? = nil, pending: UInt32 = 0
    ) -> SecretsKeysStatusResponse {
        var status = SecretsKeysStatusResponse(
            members: held.enumerated().map { member("m\($0 + 1)", $1 ?? [1], isUp: $1 != nil) },
            rotation: record?.encoded ?? [])
        (status.pending, status.pendingNames) = (pending, [Array("db".utf8)])
        return status
    }

    private let record = KeyRotation(active: 2, replaced: [1])

    @Test func aRotationGoesFromHandingOutToDropping() {
        var plan = RotationPlan(newKey: 2)
        #expect(plan.next(status([[1], [1], nil])) == .addKey)
        #expect(
            plan.next(status([[1, 2], [1], nil]))
                == .wait("'m2' to save the new key; the log there says why it cannot"))
        #expect(plan.next(status([[1, 2], [1, 2], nil])) == .activate(record))
        #expect(
            plan.next(status([[1, 2], [1, 2], nil], record, pending: 3))
                == .wait("the leader to encrypt 'db' and 2 more with the new key"))
        #expect(
            plan.next(status([[2], [1, 2], nil], record)) == .wait("'m2' to drop the old key"))
        #expect(plan.next(status([[2], [2], nil], record)) == .done(record, absent: ["m3"]))
        #expect(!plan.isResumed)
    }

    @Test func aMemberThatFailedBeforeItReportedItsKeyIsAbsent() {
        var (plan, last) = (RotationPlan(newKey: 2), status([[2], [2]], record))
        _ = plan.next(status([[1], [1]]))
        last.members.append(member("m3", [], isUp: false))
        #expect(plan.next(last) == .done(record, absent: ["m3"]))
    }

    @Test func aKeyIsNotActivatedWithoutAMajority() {
        var plan = RotationPlan(newKey: 2)
        #expect(
            plan.next(status([[1, 2], nil, nil]))
                == .wait("a majority of the members to be reachable"))
    }

    @Test func aSecondRunFinishesTheFirst() {
        var plan = RotationPlan(newKey: 3)
        #expect(plan.next(status([[1, 2]], record)) == .wait("'m1' to drop the old key"))
        #expect(plan.next(status([[2]], record)) == .done(record, absent: []))
        #expect(plan.isResumed)
    }

    @Test func theNextRotationReplacesEveryEarlierKeyAndThoseOfInterruptedRuns() {
        var plan = RotationPlan(newKey: 3)
        #expect(plan.next(status([[2, 7]], record)) == .addKey)
        #expect(
            plan.next(status([[2, 3, 7]], record))
                == .activate(KeyRotation(active: 3, replaced: [1, 2, 7])))
    }

    @Test func aRunWhoseKeyAnotherOneReplacedFollowsThat() {
        var plan = RotationPlan(newKey: 3)
        #expect(plan.next(status([[1]])) == .addKey)
        let other = KeyRotation(active: 2, replaced: [1, 3])
        #expect(plan.next(status([[2]], other)) == .done(other, absent: []))
    }

    @Test func aRestoredRecordWhoseKeyIsLostIsReplaced() {
        var plan = RotationPlan(newKey: 3)
        #expect(plan.next(status([[9]], record, pending: 1)) == .addKey)
    }

    @Test func anOlderMemberOrANewerRecordIsRefused() {
        var (plan, old, newer) = (RotationPlan(newKey: 2), status([[1], [1]]), status([[1]]))
        old.members[1].rotates = false
        #expect(
            plan.next(old)
                == .refuse("the release on 'm2' would keep the old key; upgrade all members first"))
        newer.rotation = Array(#"{"version":2}"#.utf8)
        #expect(
            plan.next(newer)
                == .refuse("a newer release rotated it last; use that release's 'martlet'"))
    }
}

@Suite struct KeyRotationTests {
    @Test func aReplacedKeyIsObsoleteOnlyWhileNoSecretUsesIt() {
        let record = KeyRotation(active: .max, replaced: [2, 1, .max])
        #expect(KeyRotation(decoding: record.encoded) == record)
        #expect(record.obsolete(inUse: [.max, 1]) == [2])
    }

    /// Looks at the given seconds, and returns those at which the key may go.
    private func drops(at seconds: [UInt64], leaderless: [UInt64] = []) -> [UInt64] {
        var retirement = KeyRetirement()
        return seconds.filter {
            let now = Instant.zero + .seconds(100 + $0)
            return retirement.observe(obsolete: [1], isCurrent: !leaderless.contains($0), at: now)
                == [1]
        }
    }

    @Test func aKeyIsDroppedAfterAnUnbrokenGracePeriod() {
        #expect(drops(at: [0, 2, 4, 5]) == [5])
        #expect(drops(at: [0, 2, 4, 6, 8, 9], leaderless: [2]) == [9])
        #expect(drops(at: [0, 60, 62, 65]) == [65])
    }

    @Test func theActiveKeyIsUsedOnlyOnceAMajorityHasIt() throws {
        var member = KeyExchange(member: 0)
        member.keyring = try SecretsKeyring(key(1)).adding(SecretsKeyring(key(2)))
        let (old, new) = (member.keyring.keys[0], member.keyring.keys[1])
        let record = KeyRotation(active: new.id, replaced: [old.id])
        _ = member.receive(SecretsKeyExchange(held: [Int64(bitPattern: old.id)]), from: 1)
        #expect(member.activeKey(voters: [0, 1, 2], rotation: record) == old)
        _ = member.receive(member.report(to: 2), from: 2)
        #expect(member.activeKey(voters: [0, 1, 2], rotation: record) == new)
    }

    @Test func aMemberThatMissedARemovalTakesNoKeys() {
        var (current, lagging) = (KeyExchange(member: 1), KeyExchange(member: 2))
        (current.members, lagging.members) = ([1, 2], [1, 2, 3])
        #expect(!lagging.acceptsKeys(of: current.report(to: 2)))
        lagging.members = [1, 2]
        #expect(lagging.acceptsKeys(of: current.report(to: 2)))
    }

    @Test func aPeerOfThePreviousReleaseIsRecognized() {
        var member = KeyExchange(member: 1)
        #expect(!member.holding(of: 2).reported)
        _ = member.receive(SecretsKeyExchange(held: [7]), from: 2)
        #expect(member.holding(of: 2) == MemberSecretsKeys(reported: true, held: [7]))
        _ = member.receive(SecretsKeyExchange(held: [7], members: [1, 2]), from: 2)
        #expect(member.holding(of: 2).rotates)
    }

    @Test func aValueIsEncryptedAgainOnlyIfItCanBeRead() throws {
        let (name, keyring) = (SystemKeys.secrets + [0x61], SecretsKeyring(key(1)))
        let (old, new) = (key(1).encrypt([1, 2], of: name), key(2).encrypt([1, 2], of: name))
        let foreign = key(3).encrypt([1, 2], of: name)
        let results = [old, new, foreign].map {
            keyring.reencrypt($0.span, of: name.span, with: key(2))
        }
        #expect(results == [new, nil, nil])
    }
}
