import Base
import Client
import Testing
import Wire

@testable import Join

@Suite struct WorkerAccessTests {
    private func access(
        _ units: [(String, Assignment)] = [], requests: [String] = [], held: [Permission] = []
    ) -> WorkerAccess {
        WorkerAccess(
            of: "w1",
            work: units.map { KeyValue(key: SystemKeys.key("work/w1/\($0)"), value: $1.encoded) },
            requests: requests.map {
                KeyValue(key: SystemKeys.request(by: "w1", for: SystemKeys.key($0)))
            }, held: held)
    }

    private func words(_ permissions: [Permission]) -> [String] {
        permissions.map {
            "\($0.mode) \(String(decoding: $0.key.dropFirst(), as: UTF8.self))"
                + ($0.rangeEnd.isEmpty ? "" : "*")
        }
    }

    @Test func anIdleWorkerHasOnlyItsOwnKeys() {
        #expect(
            words(access().grants) == [
                "readWrite machines/w1", "readWrite nodes/w1", "readWrite reboots/w1",
                "readWrite updates/machines/w1", "readWrite provision/machines/w1",
                "readWrite provision/reports/w1", "readWrite health/conflicts/w1",
                "readWrite trust/machines/w1", "readWrite network/machines/w1",
                "readWrite network/ingress-status/w1", "readWrite pushed/workers/w1",
                "readWrite transfers/reports/w1",
                "readWrite wishes/w1/*", "readWrite requests/w1/*", "readWrite calls/shell/w1/*",
                "read provision/requests/w1", "read secrets/.cloud-config.w1",
                "read transfers/tasks/w1", "read updates/*", "read work/w1/*",
            ])
        #expect(access(held: access().grants).grants == [])
    }

    @Test func onlyAnIngressMachineReadsTheKeysOfDomains() {
        let held = access().grants
        let ingress = WorkerAccess(
            of: "w1", work: [], requests: [], held: held, isIngress: true, passwords: ["shop:staff"]
        )
        #expect(
            words(ingress.grants) == [
                "read network/ingress/*", "read secrets/.ingress/*",
                "readWrite network/ingress/floating", "read secrets/shop:staff",
            ])
        #expect(access(held: held + ingress.grants).revocations == ingress.grants)
    }

    @Test func permissionsFollowAnAssignment() {
        let text = "[Service]\nExecStart=/bin/true\n[X-Martlet]\nSecret=db:other\nExclusive=yes\n"
        let idle = access().grants
        let running = access(
            [("shop:a.service", Assignment(text: text, target: .running))], held: idle)
        #expect(
            words(running.grants) == [
                "readWrite reports/shop:a.service/w1", "readWrite claims/shop:a.service/*",
                "read secrets/shop:db",
            ])
        let gone = access(
            [("shop:a.service", Assignment(target: .gone))], held: idle + running.grants)
        #expect(words(gone.revocations) == ["read secrets/shop:db"] && gone.grants == [])
        #expect(access(held: idle + running.grants).revocations == running.grants)
    }

    @Test(arguments: [
        "reports/a.service/w1", "services/a/w1/a.service/80", "calls/exec/a.service/w1/1",
    ])
    func itsOwnRecordsAreGrantedOnRequest(_ key: String) {
        #expect(
            words(access(requests: [key], held: access().grants).grants) == ["readWrite \(key)"])
    }

    @Test(arguments: [
        "secrets/db", "secrets/x/w1", "units/a.service", "machines/w2", "reports/a.service/w2",
        "reports/a.service/w11", "reports/w1", "services/a/w2/w1/80", "calls/shell/w2/w1/1",
        "calls/exec/w1/w2/1", "work/w2/a.service", "claims/a.service/w1", "scheduler/1", "",
    ])
    func nothingElseIs(_ key: String) {
        let answer = access(requests: [key], held: access().grants)
        #expect(answer.grants == [] && answer.releases == [])
    }

    @Test func anAssignmentIsReleasedButNeverWritable() {
        let answer = access(requests: ["work/w1/a.service"], held: access().grants)
        #expect(answer.grants == [] && answer.releases.count == 1)
    }

    @Test func requestsCannotCrowdOutAssignments() {
        let requests = (0..<5_000).map { "reports/u\($0).service/w1" }
        let answer = access([("a.service", Assignment(target: .running))], requests: requests)
        #expect(answer.isOverLimit && answer.grants.count == 4_096)
        #expect(words(answer.grants).contains("readWrite reports/a.service/w1"))
    }
}
