/// The limits of this target.
enum Limits {
    /// SSH keys of one platform or URL.
    static let keys = 256
    /// Network cards, bonds, bridges and VLANs together.
    static let links = 256
    /// Items of a list in network settings, and each link's addresses, routes and name servers.
    static let items = 1024
    /// Warnings that are shown for one file of network settings.
    static let warnings = 10
    /// Bytes of an interface's name, as in the kernel.
    static let interfaceName = 15
}
