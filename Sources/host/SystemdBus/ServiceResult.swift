extension SystemdBus {
    /// How a service last ended: its properties `Result`, `ExecMainCode` and `ExecMainStatus`.
    struct ServiceResult {
        var result = ""
        var exit: ExitStatus?

        /// Nil if the service has not failed.
        var failure: String? {
            guard !result.isEmpty, result != "success" else { return nil }
            let isByExit = ["exit-code", "signal", "core-dump"].contains(result)
            guard isByExit, let exit, exit.status != 0 else { return "result '\(result)'" }
            return "\(exit) (result '\(result)')"
        }
    }

    /// Makes `onUnit` report why a service failed. Call it before `subscribe`.
    ///
    /// A query would be too late, since an automatic restart resets the result.
    package func watchFailures() {
        guard signals.insert(.failures).inserted else { return }
        matchChanges(of: "Service") { [weak self] signal in
            let path = signal.path
            self?.lastFailure = ServiceResult(reading: signal).failure.map { (path, $0) }
        }
    }
}

extension SystemdBus.ServiceResult {
    fileprivate init(reading signal: Reply) {
        var exit = SystemdBus.ExitStatus(code: 0, status: 0)
        let integer = { Int32(truncatingIfNeeded: signal.number("i") ?? 0) }
        signal.skip("s")
        signal.dictionary { key in
            switch key {
            case "Result": result = signal.variant() ?? ""
            case "ExecMainCode": exit.code = integer()
            case "ExecMainStatus": exit.status = integer()
            default: signal.skip("v")
            }
        }
        self.exit = exit.code == 0 ? nil : exit
    }
}
