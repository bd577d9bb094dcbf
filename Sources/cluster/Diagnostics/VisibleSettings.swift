internal import UnitFiles

/// The settings whose values may be in a support bundle. Of any other, only the name is; comments
/// and lines that are not settings are left out.
package enum VisibleSettings {
    static let daemonOptions = names(
        """
        accept-clock address advertise advertise-peer anonymous app-id attach-socket audit \
        auto-compaction-age auto-compaction-revisions boot-deadline ca-file cert-file \
        certificate-lifetime check-interval client-cert-auth cluster cpu crl-file dashboard \
        dashboard-cert-file dashboard-key-file data dns-domain dns-listen dns-upstream \
        download-rate download-timeout drain-timeout election-ms etcd-address etcd-member etcd-role \
        fleet-group fleet-socket group health-unit heartbeat-ms highest-version initial-cluster join \
        join-password-file join-user kernel-routes key-file label label-routes learner listen \
        listen-unix log-level machine max-machines member memory metrics-address name \
        no-label-routes no-units no-unix-root packages peer-ca-file peer-cert-file peer-crl-file \
        peer-key-file peer-listen quota rebalance recording registrator repair role route scrub-rate \
        secrets-key-file server skydns skydns-domain slow-operation snapshot-rate socket \
        socket-group source source-ca-file store store-option strategy templates time-zone units \
        unix-user window write-buffer zone
        """)

    private static let unitOptions = names(
        """
        After Before BindsTo Conflicts PartOf Requires Wants WantedBy Type Restart RestartSec \
        RemainAfterExit TimeoutStartSec TimeoutStopSec User Group DynamicUser StateDirectory \
        MemoryMax CPUQuota Image Volume Network PublishPort MachineID MachineOf MachineMetadata \
        Global Replaces Count Ports CPU Memory Priority Exclusive Sticky Ephemeral Update Schedule \
        Spread Name Port Overlap Ends
        """)

    private static func names(_ list: String) -> Set<String> {
        Set(list.split(separator: " ").map(String.init))
    }

    package static func text(ofConfig text: String) -> String {
        entries(ofConfig: text).map { key, value in
            "\(key) = \(daemonOptions.contains(String(key)) ? String(value) : Redactor.mark)\n"
        }.joined()
    }

    package static func text(ofUnit text: String) -> String {
        var (lines, section) = ([String](), "")
        for setting in UnitFile(text).settings
        where isName(setting.key[...]) && !setting.isAttachment {
            if setting.section != section { lines.append("[\(setting.section)]") }
            section = setting.section
            let value = unitOptions.contains(setting.key) ? setting.value : Redactor.mark
            lines.append("\(setting.key)=\(value)")
        }
        return lines.map { $0 + "\n" }.joined()
    }

    static func entries(ofConfig text: String) -> [(key: Substring, value: Substring)] {
        text.split(whereSeparator: \.isNewline).compactMap { line in
            guard let split = line.firstIndex(of: "="), isName(line[..<split].unquoted) else {
                return nil
            }
            return (line[..<split].unquoted, line[split...].dropFirst().unquoted)
        }
    }

    /// A stray line of base64 also ends in "=", but is longer than any name.
    private static func isName(_ text: Substring) -> Bool {
        (1...32).contains(text.count)
            && text.allSatisfy { $0.isASCII && ($0.isLetter || $0 == "-" || $0 == ".") }
    }
}
