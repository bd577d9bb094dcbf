package import Prometheus

/// A running daemon, as the scaffold sees it.
package protocol Service: AnyObject {
    /// Why the daemon cannot do its job; nil if it can. The store connection is checked separately.
    var healthFailure: String? { get }

    /// Adds the daemon's own metrics to those of the process.
    func collectMetrics(into page: inout Exposition)

    /// Called on SIGTERM or SIGINT. The process exits after `done`, or on a second signal.
    func stop(then done: @escaping () -> Void)
}

extension Service {
    package var healthFailure: String? { nil }
    package func collectMetrics(into page: inout Exposition) {}
    package func stop(then done: @escaping () -> Void) { done() }
}
