internal import YAML

/// Fields that are dropped on import, because a workload runs the same without them.
enum IgnoredFields {
    /// What the API server fills in, and what only it reads.
    private static let silent: Set = [
        "status", "uid", "resourceVersion", "generation", "creationTimestamp", "managedFields",
        "selfLink", "ownerReferences", "finalizers", "apiVersion", "kind", "terminationMessagePath",
        "terminationMessagePolicy", "stdinOnce", "priority", "preemptionPolicy", "os",
        "resizePolicy", "fsGroupChangePolicy", "manualSelector", "selector", "templateGeneration",
        "podReplacementPolicy", "clusterIPs", "ipFamilies", "ipFamilyPolicy", "appProtocol",
        "externalTrafficPolicy", "allocateLoadBalancerNodePorts", "healthCheckNodePort",
    ]

    /// Fields that are dropped with this value only.
    private static let defaults = [
        "schedulerName": ["default-scheduler"], "completionMode": ["NonIndexed"],
        "suspend": ["false"], "paused": ["false"],
        "procMount": ["Default"], "timeZone": ["UTC", "Etc/UTC"], "partition": ["0"],
        "volumeMode": ["Filesystem"], "sessionAffinity": ["None"], "hostUsers": ["true"],
        "internalTrafficPolicy": ["Cluster"], "readOnly": ["false"], "setHostnameAsFQDN": ["false"],
        "publishNotReadyAddresses": ["false"],
    ]

    private static let noAPI = "there is no Kubernetes API server"
    private static let inCluster = "the Service is reachable in the cluster only; use 'hostPort'"

    /// With the reason for the warning.
    private static let warned = [
        "serviceAccountName": noAPI, "serviceAccount": noAPI, "readinessGates": noAPI,
        "schedulerName": "Martlet's scheduler places all units",
        "imagePullSecrets": "put credentials in 'martlet.registries' of the machines' cloud-config",
        "seLinuxOptions": "there is no SELinux", "appArmorProfile": "there is no AppArmor",
        "sizeLimit": "an 'emptyDir' is kept in memory; limit the container's memory instead",
        "ephemeral-storage": "disk usage is not limited",
        "subdomain": "Pods have no DNS names of their own",
        "podFailurePolicy": "every failure counts against 'backoffLimit'",
        "persistentVolumeClaimRetentionPolicy": "volumes are always kept",
        "nodePort": inCluster, "externalIPs": inCluster, "loadBalancerIP": inCluster,
        "loadBalancerSourceRanges": inCluster,
        "sessionAffinity": "each connection is balanced on its own",
        "publishNotReadyAddresses": "only ready Pods get connections",
    ]

    /// Nil if the field must not be dropped; empty if it needs no warning.
    static func reason(_ entry: YAML.Entry) -> String? {
        if silent.contains(entry.key) { return "" }
        if case .scalar(let text, _) = entry.value.content,
            defaults[entry.key]?.contains(text) == true
        {
            return ""
        }
        return warned[entry.key]
    }

    private static let noAccessControl = "\(noAPI), and so no access control for it"
    private static let localVolumes = "a claim becomes a volume on the machine where its Pod runs"

    /// Kinds that run nothing, with the reason for the warning.
    static let kinds = [
        "ServiceAccount": noAPI, "Role": noAccessControl, "RoleBinding": noAccessControl,
        "ClusterRole": noAccessControl, "ClusterRoleBinding": noAccessControl,
        "PodSecurityPolicy": noAccessControl, "Namespace": "a namespace needs no definition",
        "PersistentVolumeClaim": localVolumes, "PersistentVolume": localVolumes,
        "StorageClass": localVolumes, "Endpoints": "use 'martlet service register'",
        "EndpointSlice": "use 'martlet service register'",
        "PodDisruptionBudget": "use Drain= in [X-Martlet]",
        "HorizontalPodAutoscaler": "use 'martlet unit scale'",
        "Ingress": "run a reverse proxy with a 'hostPort'", "IngressClass": "there is no Ingress",
        "NetworkPolicy": "it is not enforced, and every Pod can reach every Service",
        "LimitRange": "set 'resources' on the containers", "ResourceQuota": "it is not enforced",
        "PriorityClass": "use a 'priorityClassName' from 'martlet-0' to 'martlet-100'",
    ]
}
