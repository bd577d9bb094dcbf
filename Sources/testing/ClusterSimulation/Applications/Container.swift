import ServiceRegistration
import UnitFiles

/// What podman, systemd and discovery read in a unit's file.
struct Container {
    let build: Build
    let isOneshot: Bool
    let remainsAfterExit: Bool
    let services: [ServiceRegistration]
    private let restart: String?

    init(_ text: String, of name: UnitName, among builds: [Build]) {
        let file = UnitFile(text)
        let image = file.value("Container", "Image")
        build = builds.first { $0.reference == image }!
        services = ServiceSections.declared(in: text, of: name) { 1 }
        let source = UnitFile(Quadlet(file, of: name)!.source(hostPorts: [:]))
        isOneshot = source.value("Service", "Type") == "oneshot"
        remainsAfterExit = source.value("Service", "RemainAfterExit") == "yes"
        restart = source.value("Service", "Restart")
    }

    func restarts(afterFailure hasFailed: Bool) -> Bool {
        restart == "always" || restart == "on-failure" && hasFailed
    }
}
