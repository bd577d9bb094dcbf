internal import Base

/// Finds settings of `[Container]` that podman would refuse, or read otherwise than they were meant.
enum QuadletWarnings {
    /// What the image's podman accepts. Other versions differ, so an unknown key is no error.
    private static let keys = """
        AddCapability AddDevice AddHost Annotation AutoUpdate CgroupsMode ContainerName
        ContainersConfModule DNS DNSOption DNSSearch DropCapability Entrypoint Environment
        EnvironmentFile EnvironmentHost Exec ExposeHostPort GIDMap GlobalArgs Group GroupAdd
        HealthCmd HealthInterval HealthLogDestination HealthMaxLogCount HealthMaxLogSize
        HealthOnFailure HealthRetries HealthStartPeriod HealthStartupCmd HealthStartupInterval
        HealthStartupRetries HealthStartupSuccess HealthStartupTimeout HealthTimeout HostName Image
        IP IP6 Label LogDriver LogOpt Mask Mount Network NetworkAlias NoNewPrivileges Notify
        PidsLimit Pod PodmanArgs PublishPort Pull ReadOnly ReadOnlyTmpfs RemapGid RemapUid
        RemapUidSize RemapUsers Rootfs RunInit SeccompProfile Secret SecurityLabelDisable
        SecurityLabelFileType SecurityLabelLevel SecurityLabelNested SecurityLabelType ServiceName
        ShmSize StartWithPod StopSignal StopTimeout SubGIDMap SubUIDMap Sysctl Timezone Tmpfs UIDMap
        Ulimit Unmask User UserNS VolatileTmp Volume WorkingDir
        """.split(whereSeparator: \.isWhitespace).map(String.init)

    static func message(for setting: UnitFile.Setting) -> String? {
        guard setting.section == "Container", !setting.isAttachmentMarker else { return nil }
        switch setting.key {
        case "Secret":
            return "Secret= in [Container] is a secret of podman on the machine; "
                + "for one from 'martlet secret put', move it to [X-Martlet]"
        case SecretVariable.setting: return nil
        case "PublishPort" where !isPortMapping(setting.value):
            return "'\(setting.value)' is not of the form [[ADDRESS:][HOST-PORT]:]PORT[/udp]"
        case let key where !keys.contains(key):
            return "podman 5.4 refuses \(key)= in [Container]"
                + Suggestion.question(key, among: keys)
        default: return QuadletWords.warning(for: setting)
        }
    }

    /// True also for a value that is only known when the unit starts.
    private static func isPortMapping(_ value: String) -> Bool {
        guard !value.contains(where: "%$".contains) else { return true }
        return value.prefix { $0 != "/" }.split(separator: ":").last?
            .allSatisfy { $0.isNumber || $0 == "-" } ?? true
    }
}
