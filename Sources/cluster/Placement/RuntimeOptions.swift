package import Base
package import UnitFiles

/// The options of a unit that the agent applies.
package struct RuntimeOptions: Equatable, Sendable {
    package var retry = RetryPolicy()
    package var health: HealthPolicy?
    package var isExclusive = false
    package private(set) var isJob = false
    private var isOneshot = false
    /// It must not run on two machines at once.
    package private(set) var isSingleton = false
    /// How long after the loss of its machine the cluster starts it on another, unless it has data or
    /// stays beside a unit of `beside`. Nil if it never does.
    package private(set) var failover: Instant.Span?
    package private(set) var beside: [String] = []
    /// It is a service with `Ends=`.
    private(set) var mayEnd = false
    package var secrets: [String] = []
    /// The data that it must not start without.
    package private(set) var volumes: [UnitVolume] = []
    /// Those of them that have a record only once they are written to.
    package private(set) var latentVolumes: [UnitVolume] = []
    package var images: [UnitImage] = []
    /// Its journal may have an error of podman.
    package var runsContainers = false

    /// How long the unit may run without passing a check before it is restarted. The checks of
    /// `[X-Service]` never restart it.
    var startTimeout: Instant.Span { health?.serviceSections == nil ? Limits.proof : .forever }

    /// Whether it is still started here when it has used up its attempts. A oneshot service with
    /// `Retry=0` is a command that must not be repeated.
    var retriesForEver: Bool { !isJob && !(isOneshot && retry.attempts == 0) }

    /// It is a job that is not started again, however it was interrupted.
    var runsOnce: Bool { isJob && retry.attempts == 0 }

    /// The pause after this many failures in a row.
    func pause(after failures: Int) -> Instant.Span {
        let doubled = { (pause: Instant.Span, times: Int) in
            Instant.Span(nanoseconds: pause.nanoseconds << UInt64(min(times, 10)))
        }
        var pause = doubled(retry.pause, failures - 1)
        if failures > retry.attempts {
            pause = max(pause, doubled(Limits.shortestPause, failures - retry.attempts - 1))
        }
        return min(pause, max(retry.pause, Limits.longestPause))
    }

    init() {}

    package init(_ text: String, of name: String) {
        guard let name = try? UnitName(name) else { return }
        let file = UnitFile(text)
        var faults: [UnitFault] = []
        var unitSpec = UnitSpec(file, of: name, &faults)
        // An assignment does not say to how many instances its template has been scaled.
        unitSpec.count = 1
        isSingleton = !unitSpec.isGlobal && !unitSpec.lifecycle.overlaps
        retry = unitSpec.retry
        isExclusive = unitSpec.isExclusive
        isJob = unitSpec.isJob
        isOneshot = file.value("Service", "Type") == "oneshot"
        let stays = unitSpec.isGlobal || unitSpec.machine != nil || unitSpec.keepsData || runsOnce
        failover = stays ? nil : unitSpec.sticky ?? .seconds(0)
        beside = unitSpec.machineOf.map(\.description)
        mayEnd = unitSpec.lifecycle.ending != .never
        let isWatched =
            unitSpec.health == nil && !isJob && !isOneshot && Quadlet(file, of: name) != nil
            && !file.hasServiceCheck
        health =
            unitSpec.usesServiceChecks || isWatched
            ? HealthPolicy(servicesOf: file, watchesContainer: isWatched) : unitSpec.health
        secrets = unitSpec.secrets
        if unitSpec.withLatentVolumes.keepsData {
            let named = unitSpec.withLatentVolumes.volumes.map { $0.resolved(for: name) }
            volumes = named.isEmpty ? [UnitVolume(.sticky, name.description)] : named
            latentVolumes = named.filter { volume in
                !unitSpec.volumes.contains { $0.resolved(for: name) == volume }
            }
        }
        images = UnitImage.all(unitSpec, file, text: text, of: name)
        runsContainers = file.settings.contains { setting in
            setting.section == "Container"
                || setting.key.hasPrefix("ExecStart")
                    && ["podman ", "docker ", "rkt "].contains { setting.value.contains($0) }
        }
    }
}
