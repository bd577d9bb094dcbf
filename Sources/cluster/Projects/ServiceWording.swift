internal import Base
internal import ClusterModel
internal import UnitFiles
internal import Wire

/// Puts a sentence about a service's units into the terms of its Compose file.
struct ServiceWording {
    private let service: ProjectService
    private let view: ClusterView

    init(_ service: ProjectService, _ view: ClusterView) {
        (self.service, self.view) = (service, view)
    }

    /// Replaces the quoted names of its units, and shortens digests. A quoted command stays as it is.
    func translate(_ text: String) -> String {
        guard !text.isEmpty, let name = UnitName(exactly: service.unit) else { return text }
        let quoted = text.split(separator: "'").compactMap { UnitName(exactly: String($0)) }
        let translated = quoted.filter { $0 == name || $0.template == name }.reduce(text) {
            $0.replacing("'\($1)'", with: words(for: $1, of: name))
        }
        return ServiceImage.shortened(translated)
    }

    private func words(for unit: UnitName, of name: UnitName) -> String {
        let desired = view.desiredStates[service.unit]
        let spec = UnitSpec(desired?.text ?? "", of: name)
        guard let number = unit.instance.flatMap({ Int($0) }) else {
            return spec.isJob ? "the job" : name.isTemplate ? "the service" : "its container"
        }
        let count = desired?.instanceCount(spec) ?? 0
        guard number <= count else { return "the additional replica \(number)" }
        return count == 1 ? "its container" : "replica \(number)"
    }
}
