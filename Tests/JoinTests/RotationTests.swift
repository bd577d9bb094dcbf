import Base
import TLS
import Testing

@testable import Join

@Suite struct RotationTests {
    private func advice(_ step: Rotation.Step) -> [String] {
        guard case .wait(let laggards) = step else { return ["\(step)"] }
        return laggards.map { "\($0.name): \($0.advice)" }
    }

    private func refusal(_ step: Rotation.Step) -> String {
        if case .refuse(let why) = step { why } else { "" }
    }

    /// The machines and the command take turns at random, and the command is often killed.
    @Test(arguments: UInt64(0)..<12) func nobodyIsEverLockedOut(seed: UInt64) {
        var generator = SeededGenerator(seed: seed, name: "rotation")
        var (cluster, rotation) = (RotatingCluster(), Rotation())
        for generation in Int64(2)...3 {
            var last: Rotation.Step?
            for _ in 0..<1_000 where last != .finish {
                switch generator.next() % 6 {
                case 0: rotation = Rotation()
                case 1, 2: last = cluster.step(&rotation)
                case let choice: cluster.advance(Int(choice) - 3)
                }
                #expect(cluster.isConnected)
                #expect(!cluster.record.trusted.isEmpty && refusal(last ?? .pause) == "")
                let configured = Authority(cluster.configured.certificate).generation
                #expect(configured < generation || cluster.record.phase == .done)
            }
            rotation = Rotation()
            #expect(last == .finish && cluster.record.newest.generation == generation)
            #expect(cluster.configured.certificate.fingerprint == cluster.record.newest.fingerprint)
            #expect(
                cluster.machines.allSatisfy {
                    $0.trust.authorities.trusted == [cluster.record.newest]
                })
        }
    }

    @Test func anOfflineWorkerIsNamedAndCanBeSkipped() {
        var cluster = RotatingCluster()
        cluster.machines[2].isOnline = false
        let waiting = advice(cluster.run())
        #expect(waiting.count == 1 && waiting[0].hasPrefix("w1: it is offline"))
        #expect(waiting[0].contains("machine remove w1") && waiting[0].contains("--skip w1"))
        #expect(cluster.record.phase == .trusting)
        #expect(cluster.run(Rotation(skipping: ["w1"])) == .finish)
        cluster.machines[2].isOnline = true
        cluster.advance(2)
        #expect(cluster.isConnected)
    }

    @Test func aMemberIsSkippedOnlyIfItHasTheKey() {
        var cluster = RotatingCluster()
        cluster.machines[1].isOnline = false
        #expect(!advice(cluster.run())[0].contains("--skip"))
        #expect(refusal(cluster.run(Rotation(skipping: ["m2"]))).contains("machine remove m2"))
        cluster.machines[1].isOnline = true
        #expect(cluster.run(Rotation(onlyPrepares: true)) == .pause)
        #expect(cluster.record.phase == .trusting && cluster.isConnected)
        cluster.machines[1].isOnline = false
        #expect(cluster.run(Rotation(skipping: ["m2"])) == .finish)
    }

    @Test func aRunningMachineWithAnOlderReleaseIsNeverLeftBehind() {
        var cluster = RotatingCluster()
        // The second time it has a report from the first.
        for _ in 0..<2 {
            cluster.machines[2].runsOlderRelease = true
            #expect(advice(cluster.run(Rotation(skipping: ["w1"])))[0].contains("older release"))
            #expect(cluster.record.phase == .trusting && cluster.isConnected)
            cluster.machines[2].runsOlderRelease = false
            #expect(cluster.run() == .finish)
        }
    }

    @Test func theReportOfAnEarlierMachineWithTheNameDoesNotCount() {
        var cluster = RotatingCluster()
        cluster.run(Rotation(onlyPrepares: true))
        let report = cluster.machines[2].report
        cluster.machines[2] = RotatingCluster.Machine("w1", .worker, cluster.first)
        (cluster.machines[2].report, cluster.machines[2].runsOlderRelease) = (report, true)
        #expect(advice(cluster.run())[0].hasPrefix("w1"))
    }

    @Test func aLostKeyIsReplacedOnlyWhileNoMemberHasIt() {
        var (cluster, rotation) = (RotatingCluster(), Rotation())
        cluster.step(&rotation)
        cluster.advance(0)
        cluster.next = nil
        #expect(cluster.run(Rotation(onlyPrepares: true)) == .pause)
        #expect(cluster.record.chain.map(\.generation) == [1, 3])
        (cluster.next, cluster.current) = (nil, cluster.first)
        #expect(refusal(cluster.run()).contains("/etc/martlet/pki/next.key"))
    }

    @Test func badInputChangesNothing() {
        var cluster = RotatingCluster()
        #expect(refusal(cluster.run(Rotation(skipping: ["w9"]))).contains("no machine 'w9'"))
        cluster.current = Issuer.makeCA(named: "Martlet", RotatingCluster.validity)
        #expect(refusal(cluster.run()).contains("not the key of the cluster's CA"))
        (cluster.current, cluster.machines) = (cluster.first, [])
        #expect(refusal(cluster.run()).contains("cluster init"))
        #expect(cluster.record.chain.count == 1)
    }

    @Test func onlyEndorsementsLeadToANewCA() {
        var (cluster, other) = (RotatingCluster(), RotatingCluster())
        for _ in 0..<2 { cluster.run() }
        other.run()
        let (old, new) = (cluster.first.certificate.fingerprint, cluster.record.newest.fingerprint)
        #expect(cluster.record.leads(from: [old], to: new))
        #expect(!cluster.record.leads(from: [new], to: old))
        let foreign = Authorities(only: cluster.record.chain[0]).introducing(other.record.newest)
        #expect(!foreign.leads(from: [old], to: other.record.newest.fingerprint))
    }

    @Test(arguments: ["\n      ", "\r\n  ", "\\n"]) func aCloudConfigKeepsItsEdits(
        separator: String
    ) {
        var cluster = RotatingCluster()
        cluster.run()
        func text(_ ca: Issuer, _ token: JoinToken) -> [UInt8] {
            let block = { (pem: [UInt8]) in
                String(decoding: pem, as: UTF8.self).replacing("\n", with: separator)
            }
            return Array(
                ("# ü, mine\ntoken: \"\(token.text)\" # too\nca-cert: \(block(ca.certificate.pem))\n"
                    + "ca-key: \(block(ca.key.pem))\nother: \(sampleToken)\n").utf8)
        }
        var config = CloudConfigText(
            text(cluster.first, JoinToken(caHash: cluster.first.certificate.fingerprint)))
        #expect(!config.hasOnlyCredentials(of: cluster.current))
        #expect(config.issuers.map(\.key.pem) == [cluster.first.key.pem])
        var forgotten = config
        forgotten.replaceCredentials(of: [], with: cluster.current)
        #expect(forgotten.bytes == text(cluster.current, JoinToken(of: cluster.current)))
        for _ in 0..<2 {
            config.replaceCredentials(
                of: [cluster.record.chain[0]], with: cluster.current)
            #expect(config.bytes == text(cluster.current, JoinToken(of: cluster.current)))
        }
        #expect(config.hasOnlyCredentials(of: cluster.current))
    }
}
