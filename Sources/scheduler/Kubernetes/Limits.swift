/// Limits on manifests.
package enum Limits {
    /// Manifests of one file.
    package static let manifests = 1_000
    /// Mistakes and remarks of one file that are told.
    package static let faults = 20
    /// Containers of a Pod; units follow from them.
    package static let containers = 32
    /// Ports of a Service.
    static let servicePorts = 16
    /// Letters of a name.
    package static let name = 200
    /// Of all numbers; two of them can be multiplied.
    package static let number = Int(Int32.max)
}
