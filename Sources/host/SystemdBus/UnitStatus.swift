extension SystemdBus {
    /// A unit's properties at one moment; org.freedesktop.systemd1(5).
    package struct UnitStatus: Equatable, Sendable {
        /// "loaded", "not-found", "bad-setting", "error" or "masked".
        package var loadState = ""
        /// systemd's message, if the unit is not loaded.
        package var loadError: String?
        package var active = ""
        package var sub = ""
        /// "success", "exit-code", "signal", "timeout" and so on; empty for types without `Result`.
        package var result = ""
        /// How a service's main process last ended; nil if it has not, or if systemd has unloaded the
        /// unit since.
        package var exit: ExitStatus?
        /// A service's main process; 0 if it has none.
        package var mainProcess: Int32 = 0
        /// What a service has set with `STATUS=` and `ERRNO=` of sd_notify(3).
        package var statusText = ""
        package var statusErrno: Int32 = 0
        /// The path of the unit's cgroup; empty if it has none.
        package var controlGroup = ""
        /// `MemoryMax=` in bytes, and `CPUQuota=` in microseconds per second; 0 for no limit.
        package var memoryMax: UInt64 = 0
        package var cpuQuota: UInt64 = 0
        /// Whether the last start was skipped because a `Condition…=` did not hold.
        package var isConditionUnmet = false
        /// Whether a job for it is queued or running.
        package var hasJob = false
        /// The units in `Requires=`, `Requisite=` and `BindsTo=`.
        package var requirements: [String] = []
        /// The units that are stopped with this one: `RequiredBy=`, `BoundBy=` and `ConsistsOf=`.
        package var dependents: [String] = []

        package init() {}

        /// Why the unit is not loaded or has failed; nil if neither is so.
        package var problem: String? {
            if loadState != "loaded" { return loadError ?? "its load state is '\(loadState)'" }
            return failure ?? (active == "failed" ? "it is in the failed state" : nil)
        }

        /// How a service last failed; nil if it has not.
        var failure: String? {
            guard !result.isEmpty, result != "success" else { return nil }
            let isByExit = ["exit-code", "signal", "core-dump"].contains(result)
            guard isByExit, let exit, exit.status != 0 else { return "result '\(result)'" }
            return "\(exit) (result '\(result)')"
        }
    }

    /// How a process ended, in the terms of waitid(2).
    package struct ExitStatus: Equatable, Sendable, CustomStringConvertible {
        /// 1: exited; 2 and 3: killed by a signal.
        package var code: Int32
        package var status: Int32

        package init(code: Int32, status: Int32) {
            self.code = code
            self.status = status
        }

        /// The status as a shell reports it: 128 plus the number of a signal.
        package var shellStatus: Int32 { code == 1 ? status : 128 + status }

        package var description: String {
            code == 1 ? "exited with status \(status)" : "killed by signal \(status)"
        }
    }

    /// Reads a unit's status. systemd loads the unit for this, if necessary.
    package func status(of unit: String, then: @escaping Completion<UnitStatus>) {
        call(
            "GetAll", [""], path: SystemdBus.path(of: unit), interface: SystemdBus.properties,
            read: UnitStatus.init(reading:), then: then)
    }
}

extension SystemdBus.UnitStatus {
    fileprivate init?(reading reply: Reply) {
        self.init(properties: reply)
        guard !loadState.isEmpty, !active.isEmpty else { return nil }
    }

    /// Reads a dictionary of properties. Those that it lacks keep their defaults.
    init(properties reply: Reply) {
        var exit = SystemdBus.ExitStatus(code: 0, status: 0)
        var (wasChecked, wasMet) = (false, false)
        let integer = { Int32(truncatingIfNeeded: reply.number($0) ?? 0) }
        reply.dictionary { key in
            switch key {
            case "LoadState": loadState = reply.variant() ?? ""
            case "LoadError": loadError = Self.errorMessage(in: reply)
            case "ActiveState": active = reply.variant() ?? ""
            case "SubState": sub = reply.variant() ?? ""
            case "Job": hasJob = (reply.inside("v", "(uo)") { reply.job } ?? nil) ?? "/" != "/"
            case "Result": result = reply.variant() ?? ""
            case "ControlGroup": controlGroup = reply.variant() ?? ""
            case "MemoryMax": memoryMax = UInt64(clamping: reply.number("t") ?? 0)
            case "CPUQuotaPerSecUSec": cpuQuota = UInt64(clamping: reply.number("t") ?? 0)
            case "StatusText": statusText = reply.variant() ?? ""
            case "StatusErrno": statusErrno = integer("i")
            case "MainPID": mainProcess = integer("u")
            case "ExecMainCode": exit.code = integer("i")
            case "ExecMainStatus": exit.status = integer("i")
            case "ConditionResult": wasMet = reply.inside("v", "b", reply.flag) == true
            case "ConditionTimestampMonotonic": wasChecked = reply.number("t") ?? 0 != 0
            case "Requires", "Requisite", "BindsTo": requirements += reply.variants() ?? []
            case "RequiredBy", "BoundBy", "ConsistsOf": dependents += reply.variants() ?? []
            default: reply.skip("v")
            }
        }
        self.exit = exit.code == 0 ? nil : exit
        isConditionUnmet = wasChecked && !wasMet
        requirements = Set(requirements).sorted()
        dependents = Set(dependents).sorted()
    }

    private static func errorMessage(in reply: Reply) -> String? {
        var message: String?
        reply.inside("v", "(ss)") {
            reply.inside("r", "ss") {
                reply.skip("s")
                message = reply.text()
            } ?? ()
        }
        return message == "" ? nil : message
    }
}
