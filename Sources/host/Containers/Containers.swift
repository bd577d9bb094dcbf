/// What the scheduler, the Kubernetes importer and the container commands agree on.
///
/// - `ImageReference` is the name of an image.
/// - `ContainerFailure` finds the cause of a failed start in podman's output.
/// - `KeyedSecret` is the form in which a ConfigMap or a Secret is kept as a secret of the cluster.
/// - `ContainerProbe` is a startup, liveness or readiness probe, and counts its results.
///
/// Imports: `Base`. Never: running podman, files, clocks.
package enum ContainerPaths {
    package static let podman = "/usr/bin/podman"
    /// How the names of the temporary volumes begin through which units mount files from an image.
    package static let fileVolumePrefix = "martlet-files-"
    package static let runtime = "/usr/bin/crun"
    /// It prepares the network of a container with a user namespace, and then runs `runtime`.
    package static let userNamespaceRuntime = "/usr/lib/martlet/compose/userns/crun"
    /// The annotation of a container that has a disk limit. Its value is the namespace.
    package static let quotaAnnotation = "martlet.quota"
    /// It gives Compose services podman's settings and hooks from services/compose.
    package static let composeEnvironment = "/usr/lib/martlet/compose/environment"
    package static let helper = "/usr/lib/martlet/bin/martlet-container"
    package static let readiness = "/run/martlet-readiness"
}
