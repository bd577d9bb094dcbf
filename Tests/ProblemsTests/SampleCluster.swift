import Base
import ClusterModel
import Problems
import Wire

/// Three healthy members that run two instances of a web service.
struct SampleCluster {
    static let web = "[Service]\nExecStart=/bin/web\n[X-Service]\nPort=80\n[X-Martlet]\nCount=2\n"

    var view = ClusterView()
    var now = Instant.zero + .seconds(1_800_000_000)

    init() {
        for name in ["m1", "m2", "m3"] {
            view.machines[name] = MachineRecord(
                id: name, boot: name, address: "10.0.0.\(name.last!)")
            view.updateRecords[name] = UpdateRecord(version: "1", confirmed: true)
        }
        view.store = StoreReport((1...3).map { SampleCluster.member($0) })
        view.apply(
            .unit("web@.service", DesiredUnitRecord(text: SampleCluster.web, target: .launched)))
        for number in 1...2 {
            run("web@\(number).service", on: "m\(number)")
            register("web@\(number).service", on: "m\(number)")
        }
    }

    static func member(_ number: UInt64, leader: UInt64 = 1) -> StoreReport.Member {
        let status = StatusResponse(
            header: ResponseHeader(clusterID: 7, memberID: number), name: "m\(number)",
            role: number == leader ? .leader : .follower, leaderID: leader)
        return StoreReport.Member(id: number, name: "m\(number)", response: .status(status, at: ""))
    }

    var problems: [Problem] { view.problems(at: now) }

    /// Each problem as "SEVERITY KIND ID".
    var summary: [String] { problems.map { "\($0.severity) \($0.kind.rawValue) \($0.id)" } }

    func ago(_ seconds: UInt64) -> UInt64 { now.nanoseconds - seconds * 1_000_000_000 }

    func validity(days: Int64, of life: Int64) -> CertificateValidity {
        let end = Int64(ago(0) / 1_000_000_000) + days * 86_400
        return CertificateValidity(notBefore: end - (life + 1) * 86_400, notAfter: end)
    }

    mutating func submit(_ unit: String, _ text: String = "[Service]\n") {
        view.apply(.unit(unit, DesiredUnitRecord(text: text, target: .launched)))
    }

    mutating func run(
        _ unit: String, on machine: String, _ change: (inout UnitReport) -> Void = { _ in }
    ) {
        var report = UnitReport(active: "active", sub: "running", since: ago(60))
        change(&report)
        view.apply(.assignment(of: unit, on: machine, Assignment(target: .running)))
        view.apply(.report(of: unit, on: machine, report))
    }

    /// A nil `condition` removes the instance.
    mutating func register(
        _ unit: String, on machine: String, _ condition: ServiceCondition? = .healthy,
        minimum: UInt32 = 0
    ) {
        let instance = condition.map {
            Instance(
                service: "web", machine: machine, unit: unit, condition: $0, reason: "timed out",
                since: ago(60), minimum: minimum)
        }
        view.apply(SystemKeys.services + Array("web/\(machine)/\(unit)/80".utf8), instance?.encoded)
    }

    mutating func crash(_ machine: String) {
        view.machines[machine] = nil
        let index = Int(String(machine.last!))! - 1
        view.store?.members[index].response = .unreachable("connection refused")
        for unit in view.units(on: machine) {
            view.apply(.report(of: unit, on: machine, nil))
            register(unit, on: machine, nil)
        }
    }

    /// A database whose volume is on m3, and which waits for that machine.
    mutating func crashDatabaseMachine() {
        submit("db.service", "[X-Service]\nPort=5432\n")
        view.volumes = [VolumeRecord(name: "data", unit: "db.service", machine: "m3")]
        view.apply(.verdict(of: "db.service", Verdict(reason: "its data is on m3", since: ago(30))))
        crash("m3")
    }

    mutating func startJob(_ record: JobRecord) {
        submit("report.service", "[X-Martlet]\nSchedule=*-*-* 03:00:00\n")
        var record = record
        record.version = UnitReport.version(0, 0)
        view.jobs["report.service"] = record
    }
}
