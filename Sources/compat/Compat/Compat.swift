/// Translates the command lines of Container Linux's tools, and formats their output.
///
/// - `Options` splits a command line as Go's flag packages do.
/// - `DockerCommand` and `DockerRun` turn docker's arguments into podman's.
/// - `RktRun` does the same for rkt, and `AppImage` reads the manifest of an ACI file.
/// - `EtcdCommand` is a request of etcdctl's v2 verbs, and formats the response.
/// - `FleetCommand` turns fleetctl's arguments into martlet's, and prints its tables.
/// - `ImageCollection` chooses the images that may be deleted.
/// - `PullProgress` decides whether a pull has stalled, and `PullLog` whether it is rate-limited.
/// - `ContainerHealth` is the verdict and the schedule of a container's own health check.
///
/// Imports: `Containers`, `Base`. Never: running programs, files, the network.
package struct Failure: Error, Equatable, Sendable {
    package var message: String
    package var exitCode: Int32

    package init(_ message: String, exitCode: Int32 = 1) {
        self.message = message
        self.exitCode = exitCode
    }
}

extension String {
    /// The text before the first `separator`, and the text after it if there is one.
    package func halves(at separator: Character) -> (head: String, tail: String?) {
        guard let index = firstIndex(of: separator) else { return (self, nil) }
        return (String(self[..<index]), String(self[index...].dropFirst()))
    }
}
