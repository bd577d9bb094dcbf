import TLS
import Testing
import Wire

@testable import Join

extension MachineTrust.Stored {
    fileprivate mutating func perform(_ operations: [Wire.Operation]) {
        for operation in operations {
            switch operation.operation {
            case .put(let put)?: apply(KeyValue(key: put.key, modRevision: 7), put.value)
            case .deleteRange(let range)?: apply(KeyValue(key: range.key), nil)
            default: break
            }
        }
    }

    /// Returns the number of transactions.
    @discardableResult
    fileprivate mutating func beCorrected(by trust: inout MachineTrust, at now: Int64 = 1) -> Int {
        for count in 0..<10 {
            trust.follow(self, at: now)
            guard let correction = trust.correction(of: self, at: now) else { return count }
            perform(correction.success)
        }
        return .max
    }
}

@Suite struct MachineTrustTests {
    private var cluster = RotatingCluster()
    private var stored = MachineTrust.Stored()
    private let day: Int64 = 86_400

    private func removal(of index: Int) -> Revocation {
        Revocation(
            of: cluster.machines[index].name, cluster.machines[index].identity, in: cluster.record,
            at: 1)
    }

    @Test mutating func aClusterThatNeverRotatesWritesNothing() {
        #expect(stored.beCorrected(by: &cluster.machines[0].trust) == 0)
        #expect(cluster.machines[0].trust.denyList == DenyList())
    }

    @Test mutating func aMemberThatARotationHasPassedByIsLeftBehind() {
        let old = cluster.machines[1].certificate
        #expect(!cluster.machines[1].trust.hasLeftBehind(member: old, hasSignersKey: false))
        cluster.run()
        let (trust, new) = (cluster.machines[1].trust, cluster.machines[1].certificate)
        #expect(trust.hasLeftBehind(member: old, hasSignersKey: false))
        #expect(!trust.hasLeftBehind(member: old, hasSignersKey: true))
        #expect(!trust.hasLeftBehind(member: new, hasSignersKey: false))
    }

    @Test mutating func aRestoredStoreBringsNothingBack() {
        cluster.run(Rotation(onlyPrepares: true))
        let midway = cluster.record
        cluster.run()
        stored.perform([removal(of: 2).put])
        cluster.machines[0].trust.follow(stored, at: 1)
        let survivor = cluster.machines[0].trust
        let blank = MachineTrust(Authorities(only: Authority(cluster.current.certificate)))
        for (before, old) in [(survivor, nil), (survivor, midway), (blank, nil), (blank, midway)] {
            var (trust, restored) = (MachineTrust(decoding: before.encoded)!, MachineTrust.Stored())
            restored.perform(old?.transaction(replacing: 0).success ?? [])
            #expect(restored.beCorrected(by: &trust) <= 2)
            #expect(trust == before && restored.authorities == before.authorities)
            var worker = cluster.machines[2].trust
            worker.follow(restored, at: 1)
            #expect(worker.authorities == cluster.record)
            #expect(worker.denyList.entries == before.denyList.entries)
        }
    }

    @Test mutating func aBlankMemberTakesTheCAOfAnUnfinishedRotation() {
        let blank = cluster.machines[0].trust
        cluster.run(Rotation(onlyPrepares: true))
        for record in [cluster.record, cluster.record.reissuing] {
            #expect(blank.accepting(cluster.current.key, with: record)?.authorities == record)
            #expect(blank.accepting(cluster.first.key, with: record) == nil)
        }
        #expect(blank.accepting(cluster.current.key, with: nil) == nil)
        cluster.run()
        #expect(blank.accepting(cluster.current.key, with: cluster.record) == nil)
    }

    @Test mutating func aCAThatIsSentNeedsTheEndorsementOfTheOnlyTrustedOne() {
        let original = cluster.record
        let isTaken = { (trust: MachineTrust, endorser: Issuer) in
            let (new, key) = Authority.make(
                generation: 3, after: endorser, RotatingCluster.validity)
            return trust.accepting(key, with: original.introducing(new)) != nil
        }
        #expect(isTaken(cluster.machines[0].trust, cluster.first))
        #expect(!isTaken(cluster.machines[0].trust, RotatingCluster().first))
        for onlyPrepares in [true, false] {
            cluster.run(Rotation(onlyPrepares: onlyPrepares))
            #expect(!isTaken(cluster.machines[0].trust, cluster.first))
        }
    }

    @Test mutating func aRecordOfANewerReleaseIsLeftAlone() {
        cluster.run()
        stored.apply(
            KeyValue(key: SystemKeys.authorities, modRevision: 7), Array(#"{"version":2}"#.utf8))
        #expect(stored.beCorrected(by: &cluster.machines[0].trust) == 0)
    }

    @Test mutating func aRevocationLastsAsLongAsItsCertificates() {
        var trust = cluster.machines[0].trust
        let denied = { [machines = cluster.machines] (trust: MachineTrust) in
            machines.filter { trust.denyList.denies($0.certificate) }.map(\.name)
        }
        stored.perform([removal(of: 1).put, removal(of: 2).put])
        #expect(stored.beCorrected(by: &trust, at: 90 * day) == 0 && denied(trust) == ["m2", "w1"])
        #expect(
            !trust.denyList.denies(
                RotatingCluster.Machine("w1", .worker, cluster.first).certificate))
        #expect(stored.beCorrected(by: &trust, at: 92 * day) == 1 && denied(trust) == ["m2"])
        cluster.run()
        stored.perform(cluster.record.transaction(replacing: 0).success)
        #expect(stored.beCorrected(by: &trust) == 1 && trust.denyList.entries.isEmpty)
    }

    @Test mutating func onlyARevokedKeyIsToldOfItsRemoval() {
        var trust = cluster.machines[0].trust
        stored.perform([removal(of: 1).put])
        trust.follow(stored, at: 1)
        let removed = cluster.machines[1]
        let names = [removed, cluster.machines[0]].map {
            trust.removedMachine(
                in: JoinStatusRequest(
                    user: removed.identity.role.user(removed.name),
                    publicKey: Array($0.identity.publicKey.utf8)))
        }
        #expect(names == [removed.name, nil])
    }

    @Test mutating func theOldestRevocationMakesRoom() {
        var trust = cluster.machines[0].trust
        let all = (0...Int64(Revocation.limit)).map {
            Revocation(ofUser: "u\($0)", notBefore: 0, in: nil, at: $0)!
        }
        stored.perform(all.map(\.put))
        #expect(stored.beCorrected(by: &trust) == 1)
        #expect(trust.denyList.entries == Set(all.dropFirst().map(\.entry)))
    }

    @Test(arguments: ["root", "member:m1", "worker:w1", "a\nb"])
    func someUsersAreNeverRevokedByName(_ name: String) {
        #expect(Revocation(ofUser: name, notBefore: 0, in: nil, at: 0) == nil)
    }

    // MARK: Admission

    /// The worker shows the cluster's first token, which no member has in its settings any more.
    private func admit(
        _ worker: RotatingCluster.Machine, hash: String, isKnown: Bool, isProven: Bool = false
    ) -> String {
        let token = JoinToken(sampleToken)!.pinned(to: hash)
        var record = TokenRecord(token, note: "", created: 0)
        record.isFromConfig = true
        let key = worker.key.publicKey.pem
        let request = JoinRequest(token: token.text, machine: worker.name, publicKey: key)
        let caller = Admission.Caller(
            address: "10.0.0.9", commonName: isProven ? "worker:w1" : nil,
            publicKey: isProven ? key : nil)
        do {
            return try Admission(
                request, from: caller, token: JoinToken(of: cluster.current), record: record,
                trust: cluster.machines[0].trust
            ).decide(
                existing: isKnown ? worker.identity.encoded : nil,
                in: .init(names: [], memberAddresses: [], otherAddresses: [])
            ).role.rawValue
        } catch {
            return error.description
        }
    }

    @Test mutating func aMembersLogSaysWhyAnOldCloudConfigIsRefused() {
        cluster.run()
        let own = JoinToken(of: cluster.current)
        let request = JoinRequest(
            token: own.pinned(to: cluster.first.certificate.fingerprint).withoutSecret)
        let trust = cluster.machines[0].trust
        let failure = #expect(throws: JoinFailure.self) {
            try Admission(request, from: .init(address: "10.0.0.9"), token: own, trust: trust)
        }
        #expect(failure?.description.contains("before the CA was rotated") == true)
    }

    @Test mutating func anOldTokenAdmitsOnlyMachinesOfTheCluster() {
        cluster.run()
        let worker = cluster.machines[2]
        for hash in cluster.record.chain.map(\.fingerprint) {
            #expect(admit(worker, hash: hash, isKnown: false).contains("before the CA was rotated"))
            #expect(admit(worker, hash: hash, isKnown: true) == "worker")
            #expect(admit(worker, hash: hash, isKnown: false, isProven: true) == "worker")
        }
        stored.perform([removal(of: 2).put])
        cluster.machines[0].trust.follow(stored, at: 1)
        #expect(
            admit(worker, hash: cluster.record.newest.fingerprint, isKnown: true).contains(
                "was removed"))
    }
}
