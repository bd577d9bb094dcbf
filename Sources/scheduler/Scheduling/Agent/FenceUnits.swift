/// The systemd units that stop an exclusive unit whose lock is not renewed.
///
/// systemd logs each restart of a timer, and only units that can run processes have `LogLevelMax=`.
/// So the timer keeps running, and counts from the last start of a socket unit, which needs no
/// process. A renewal restarts that socket without its dependencies. When the timer elapses, it
/// starts the socket with them, and so the service that stops the unit.
package enum FenceUnits {
    private static let serviceStem = "martlet-fence@"
    private static let lockStem = "martlet-lock@"

    static func timer(of unit: String) -> String { "\(lockStem)\(unit).timer" }

    package static func socket(of unit: String) -> String { "\(lockStem)\(unit).socket" }

    package static func service(of unit: String) -> String { "\(serviceStem)\(unit).service" }

    /// The exclusive unit that this timer guards; nil if it is not a fence timer.
    package static func unit(ofTimer name: String) -> String? { unit(in: name, lockStem, ".timer") }

    /// The exclusive unit that this service stops; nil if it is not a fence service.
    package static func unit(ofService name: String) -> String? {
        unit(in: name, serviceStem, ".service")
    }

    private static func unit(in name: String, _ stem: String, _ suffix: String) -> String? {
        guard name.hasPrefix(stem), name.hasSuffix(suffix) else { return nil }
        return String(name.dropFirst(stem.count).dropLast(suffix.count))
    }

    /// The template files. `isUser`: for a user's systemd instance.
    package static func templates(isUser: Bool) -> [(name: String, text: String)] {
        let control = isUser ? "/usr/bin/systemctl --user" : "/usr/bin/systemctl"
        // The conflict hands a running unit over from and to a release whose timer has that name.
        let timerText = """
            [Unit]
            Description=Stops %i unless this machine renews its lock
            Conflicts=\(serviceStem)%i.timer
            StartLimitIntervalSec=0
            [Timer]
            Unit=\(socket(of: "%i"))
            OnUnitActiveSec=\(Limits.fenceTimeout)s
            AccuracySec=100ms

            """
        let socketText = """
            [Unit]
            Description=Last renewal of the lock of %i
            Wants=\(service(of: "%i"))
            PartOf=\(timer(of: "%i"))
            StartLimitIntervalSec=0
            [Socket]
            ListenFIFO=%t/martlet-lock/%i
            SocketMode=0600
            RemoveOnStop=yes
            Service=\(service(of: "%i"))
            LogLevelMax=notice

            """
        // Without its dependencies, the first stop does not wait for the connections to drain.
        let serviceText = """
            [Unit]
            Description=Stops %i, whose lock was not renewed
            [Service]
            Type=oneshot
            RemainAfterExit=yes
            ExecStart=-/usr/bin/timeout \(Limits.fenceKill) \(control) stop --job-mode=ignore-dependencies %i
            ExecStart=-\(control) kill --signal=KILL %i
            ExecStart=-\(control) stop %i

            """
        return [
            (timer(of: ""), timerText), (socket(of: ""), socketText),
            (service(of: ""), serviceText),
        ]
    }
}
