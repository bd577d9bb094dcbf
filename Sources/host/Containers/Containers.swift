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
    package static let helper = "/usr/lib/martlet/bin/martlet-container"
    package static let readiness = "/run/martlet-readiness"
}
