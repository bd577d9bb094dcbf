package import ClusterModel
internal import UnitFiles
internal import Volumes
package import Wire

/// The unit through which `martlet compose cp` reaches the volumes of a replica that does not run.
///
/// It is a `OneOffRun` that has the mounts of the deployed unit, whatever the Compose file says now.
/// Its container only pauses. The root is read-only, because a file that is copied there would be lost.
enum CopyUnit {
    private static let keptKeys = [
        "Container": ["AttachedFiles", "Image", "Mount", "Pull", "User", "UserNS", "Volume"],
        "Service": ["EnvironmentFile", "ExecStartPre", "StateDirectory", "StateDirectoryMode"],
        "X-Martlet": ["Backup", "File", "MachineID", "Standby"],
    ]
    private static let keptArguments = ["--user=", "--userns="]

    /// podman mounts its own init, so the image needs no program. With -P, that waits for a signal.
    private static let pause = """
        [Container]
        RunInit=true
        Entrypoint=/run/podman-init
        Exec=-P
        StopSignal=SIGKILL
        ReadOnly=true
        Network=none
        ReadOnlyTmpfs=false
        PodmanArgs=--no-healthcheck --image-volume=ignore
        [Service]
        TimeoutStartSec=infinity
        [X-Martlet]
        Job=yes
        Retry=attempts=0

        """

    static func text(from deployed: String, of replica: UnitName) -> String {
        var settings = UnitFile(deployed).settings.filter(isKept)
        for index in settings.indices
        where settings[index].key == "Volume" && settings[index].value.contains("%i") {
            settings[index].value = UnitName.expand(settings[index].value, of: replica.description)
                .replacing("%", with: "%%")
        }
        return UnitFile.text(of: settings) + pause
    }

    private static func isKept(_ setting: UnitFile.Setting) -> Bool {
        keptKeys[setting.section]?.contains(setting.key) == true
            || setting.key == "PodmanArgs" && keptArguments.contains(where: setting.value.hasPrefix)
            || setting.isValuesSecret || setting.section == RelativeMount.section
            || setting.section.hasPrefix("X-File")
    }
}

extension ClusterView {
    /// One for each replica, or for the one with this number. There is none unless the cluster knows
    /// where the service's data is.
    package func copyUnits(of service: ProjectService, index: Int?) -> [DeploymentRequest.Service] {
        guard let name = UnitName(exactly: service.unit), let desired = desiredStates[service.unit]
        else { return [] }
        let spec = UnitSpec(desired.text, of: name)
        let mounted = spec.withLatentVolumes.volumes
        // Of replicas that each keep their own copy, a unit of another name could get the wrong one.
        let isApart = mounted.contains { volume in
            Set((volumes ?? []).filter { $0.volume == volume && !$0.abandoned }.map(\.machine))
                .count > 1
        }
        guard !spec.isGlobal, !spec.isEphemeral, !mounted.isEmpty, !isApart else { return [] }
        let count = name.isTemplate ? desired.instanceCount(spec) ?? 0 : 1
        return (1...max(count, 1)).filter { index == nil || $0 == index }.map { number in
            let replica = name.isTemplate ? name.instance(number) : name
            return DeploymentRequest.Service(
                service.name, unit: replica, text: CopyUnit.text(from: desired.text, of: replica))
        }
    }
}
