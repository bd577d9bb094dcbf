package import ClusterModel
internal import Wire

extension ClusterView {
    /// Those of the machines that are online, as in an image's platform, the most common first.
    /// One that publishes none counts as amd64.
    package var architectures: [String] {
        let all = machines.values.map { $0.architecture.isEmpty ? "amd64" : $0.architecture }
        let counts = Dictionary(grouping: all.isEmpty ? ["amd64"] : all) { $0 }.mapValues(\.count)
        return counts.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.map(\.key)
    }
}
