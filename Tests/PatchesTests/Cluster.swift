import Base
import ClusterModel
import Patches
import Problems
import ReleaseBundle
import Wire

let hour: UInt64 = 3_600
let day = 24 * hour

func packages(_ lines: String...) -> PackageList {
    PackageList(Array(lines.map { $0.replacing(" ", with: "\t") }.joined(separator: "\n").utf8))!
}

let first = packages("libssl3 3.5-1 openssl 3.5-1", "zlib1g 1:1.3 zlib 1:1.3")
let fixed = packages("libssl3 3.5-2 openssl 3.5-2 security", "zlib1g 1:1.3 zlib 1:1.3 main")
let later = packages("libssl3 3.5-2 openssl 3.5-2 security", "zlib1g 1:1.4 zlib 1:1.4 main")

/// Two members and a worker on version 1, with patches on, at noon on Monday 4 January 2027.
struct Cluster {
    var view = ClusterView()
    var time = UTC.seconds("2027-01-04T12:00:00Z")!

    init() {
        for name in ["m1", "m2", "w1"] { add(name, version: "1") }
        view.patches.settings = PatchSettings(
            on: true, builders: [ReleaseBuilder(version: "1")], generation: 1, since: time)
    }

    var plan: PatchPlan { PatchPlan(view) }
    var status: PatchStatus { PatchStatus(view, at: time) }
    var isDue: Bool { plan.isJobDue(at: time) }

    var problems: [Problem] {
        view.problems(at: .zero + .seconds(time)).filter {
            $0.kind.rawValue.hasPrefix("patch-") || $0.kind.rawValue.hasPrefix("release-")
        }
    }

    mutating func add(_ name: String, version: String) {
        view.machines[name] = MachineRecord(id: name, memory: name == "m2" ? 2 << 30 : 1 << 30)
        view.updateRecords[name] = UpdateRecord(
            version: version, confirmed: true, floor: version, keys: ["key"], takesPatches: true,
            buildsPatches: name.hasPrefix("m"), built: time - day, newestPackage: time - 3 * day)
    }

    /// Runs the job to its end, and returns its result or failure.
    @discardableResult
    mutating func run(_ archive: PackageList, on running: PackageList = first) -> String {
        let machine = plan.jobMachine!
        var job = PatchJob(on: machine, view, at: time)!
        switch job.compare(running, with: archive, signer: "key", view, at: time) {
        case .finish(let result): job.end(result: result, at: time)
        case .fail(let reason): job.end(failure: reason, at: time)
        case .build(let version):
            view.updateRecords[machine]?.bundles.append(
                CachedBundle(version: version, signers: ["key"]))
            let offer = UpdateOffer(version: version, content: "c")
            job.end(result: job.built(offer, of: archive, after: running, at: time), at: time)
        }
        view.patches.record = job.record
        return job.record.run!.result + job.record.run!.failure
    }

    mutating func rollOut(_ version: String, phase: ReleasePhase = .finished, back: Bool = false) {
        view.releaseRollout = ReleaseRollout(
            version: version, content: "c", machines: [RolloutMachine(name: "w1")], phase: phase,
            rollingBack: back, cause: "'web' has failed", stepSince: time,
            automatic: AutomaticRollout(hasBegun: true), rejected: view.rejectedVersions)
        guard phase == .finished, !back else { return }
        for name in view.updateRecords.keys {
            (view.updateRecords[name]!.version, view.updateRecords[name]!.floor) = (
                version, version
            )
        }
    }
}
