/// The systemd units that stop an exclusive unit whose lock is not renewed.
package enum FenceUnits {
    private static let stem = "martlet-fence@"

    static func timer(of unit: String) -> String { "\(stem)\(unit).timer" }

    package static func service(of unit: String) -> String { "\(stem)\(unit).service" }

    /// The exclusive unit that this timer guards; nil if it is not a fence timer.
    package static func unit(ofTimer name: String) -> String? { unit(in: name, ".timer") }

    /// The exclusive unit that this service stops; nil if it is not a fence service.
    package static func unit(ofService name: String) -> String? { unit(in: name, ".service") }

    private static func unit(in name: String, _ suffix: String) -> String? {
        guard name.hasPrefix(stem), name.hasSuffix(suffix) else { return nil }
        return String(name.dropFirst(stem.count).dropLast(suffix.count))
    }

    /// The two template files. `isUser`: for a user's systemd instance.
    package static func templates(isUser: Bool) -> [(name: String, text: String)] {
        let control = isUser ? "/usr/bin/systemctl --user" : "/usr/bin/systemctl"
        let timerText = """
            [Unit]
            Description=Stops %i unless this machine renews its lock
            [Timer]
            OnActiveSec=\(Limits.fenceTimeout)s
            AccuracySec=100ms
            RemainAfterElapse=no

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
        return [(timer(of: ""), timerText), (service(of: ""), serviceText)]
    }
}
