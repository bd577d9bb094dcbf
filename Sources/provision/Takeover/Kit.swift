/// The file `share/martlet/takeover/facts` of a kit, which compose/kit writes.
package struct Kit: Equatable, Sendable {
    package let release: String
    /// The SHA-256 of the payload.
    package let digest: String
    let isGeneric: Bool
    /// Bytes of the payload, and of the memory that the release needs to run without a disk.
    package let size: Int
    let memory: Int
    let kernelArguments: String
    private let drivers: Set<String>

    /// These drivers are built into some kernels, where they do not go by the name of their module.
    private static let modules = [
        "vif": "xen_netfront", "vbd": "xen_blkfront", "xen_platform_pci": "xen_blkfront",
    ]

    package init?(_ text: String) {
        let facts = FactList(text)
        guard let release = facts["release"], let digest = facts["digest"],
            let size = facts.number("size"), let memory = facts.number("memory"),
            let arguments = facts["arguments"]
        else { return nil }
        (self.release, self.digest, kernelArguments) = (release, digest, arguments)
        (self.size, self.memory) = (size << 10, memory << 10)
        (isGeneric, drivers) = (facts["kernel"] == "generic", Set(facts.all("driver")))
    }

    func hasDriver(_ name: String) -> Bool {
        let module = name.replacing("-", with: "_")
        return drivers.contains(Kit.modules[module] ?? module)
    }
}
