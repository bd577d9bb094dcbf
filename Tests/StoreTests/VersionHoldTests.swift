import Base
import MVCC
import Raft
import ReleaseBundle
import Testing
import Wire

@testable import Store

@Suite struct VersionHoldTests {
    private static let settled = UpdateRecord(version: "2", confirmed: true)

    private func write(_ key: [UInt8], _ value: [UInt8], to node: TestMember) throws {
        let _: PutResponse = try node.answer(.put, PutRequest(key: key, value: value).encoded)
    }

    private func key(of machine: String) -> [UInt8] {
        SystemKeys.updateRecords + Array(machine.utf8)
    }

    /// A single member that stored `value` at cluster version 1, and now supports the newest.
    private func upgraded(with key: [UInt8], _ value: [UInt8]) throws -> TestMember {
        var settings = Store::Settings()
        settings.supportedVersion = .first
        let old = TestMember(1, of: [1], settings: settings)
        old.becomeLeader()
        try write(key, value, to: old)
        let node = old.restarted(.init())
        node.becomeLeader()
        try pass(node)
        return node
    }

    /// Lets a second pass, with a request in each tenth.
    private func pass(_ node: TestMember) throws {
        for _ in 0..<10 {
            node.advance(100)
            try write([97], [1], to: node)
        }
    }

    @Test(arguments: [
        UpdateRecord(version: "2", confirmed: false),
        UpdateRecord(version: "2", confirmed: true, staged: "1"),
        UpdateRecord(
            version: "1", confirmed: true,
            releases: [KnownRelease(version: "1", clusterVersions: .init(lowest: 1, highest: 1))]),
    ])
    func aMemberThatMayFallBackHoldsTheVersion(record: UpdateRecord) throws {
        let node = try upgraded(with: key(of: "m1"), record.encoded)
        #expect(node.store.clusterVersion == .first)
        try write(key(of: "m1"), Self.settled.encoded, to: node)
        try pass(node)
        #expect(node.store.clusterVersion == .newest)
    }

    @Test(arguments: [ReleasePhase.running, .paused, .halted], [ReleasePhase.finished, .aborted])
    func aRolloutHoldsTheVersionUntilItEnds(phase: ReleasePhase, end: ReleasePhase) throws {
        let key = SystemKeys.releaseRollout
        let node = try upgraded(with: key, ReleaseRollout(version: "2", phase: phase).encoded)
        #expect(node.store.clusterVersion == .first)
        let refused = node.sendRequest(.sessionOpen, SessionOpenRequest(ttl: 60).encoded)
        node.finishAll()
        let text = String(decoding: try #require(node.frames(refused).last).body, as: UTF8.self)
        #expect(text.contains("waiting for the rollout of version 2 to end"))
        try write(key, ReleaseRollout(version: "2", phase: end).encoded, to: node)
        try pass(node)
        #expect(node.store.clusterVersion == .newest)
    }

    @Test func aWorkerHoldsNothing() throws {
        let node = try upgraded(with: key(of: "worker"), UpdateRecord(version: "2").encoded)
        #expect(node.store.clusterVersion == .newest)
    }

    @Test(arguments: [("10.0.0.1:2380", true), ("10.0.0.11:2380", false)])
    func aMemberOfAnotherNameIsFoundByItsAddress(peer: String, isHeld: Bool) throws {
        let record = UpdateRecord(version: "2", address: "10.0.0.1:2387")
        let node = try upgraded(with: key(of: "host"), record.encoded)
        let member = Store::Member(id: MemberID(1), name: "other", peerAddress: peer)
        let reason = VersionHold(node.store.mvcc, members: [member]).reason(against: .newest)
        #expect(reason == (isHeld ? "'host' to confirm its boot" : nil))
    }

    @Test func aReleaseNamesTheVersionsOfItsStore() {
        #expect(
            ReleaseBundle.clusterVersions
                == ClusterVersion.first.rawValue...ClusterVersion.newest.rawValue)
    }
}
