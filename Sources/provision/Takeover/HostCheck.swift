internal import Base

/// Decides whether one machine can become a part of the cluster.
package struct HostCheck {
    /// The disk that is erased; nil if the machine runs the image.
    package private(set) var disk: Disk?
    private let report: HostReport
    private var reasons: [String] = []

    /// `kit` is nil for a CLI that is not part of one.
    package init(_ report: HostReport, kit: Kit?, authorities: [String]) throws(Refusal) {
        self.report = report
        switch report.state(for: authorities) {
        case .original:
            try checkSystem()
            try checkCluster()
            guard let kit else {
                throw Refusal(
                    "it runs \(report.systemName), and only the 'martlet' of a kit can install the "
                        + "image there. 'compose/kit' builds one")
            }
            checkHardware(kit)
            checkLogin()
        case .inMemory, .writing, .writeFailed:
            guard report.facts.has("takeover") else {
                throw Refusal(
                    "it runs Martlet from memory. Put that on a disk with 'martlet install'")
            }
            disk = try DiskChoice.inMemory(report)
        case .image: try checkCluster()
        case .rebooting, .joining, .refused, .joined: break
        }
        guard reasons.isEmpty else { throw Refusal(reasons) }
    }

    private var facts: FactList { report.facts }

    private func checkSystem() throws(Refusal) {
        guard report.systems.contains(where: ["debian", "ubuntu"].contains), facts.has("systemd")
        else {
            throw Refusal("it runs \(report.systemName), and not Debian or Ubuntu with systemd")
        }
        guard facts["architecture"] == "x86_64" else {
            throw Refusal("its architecture is \(facts["architecture"] ?? "unknown"), not x86_64")
        }
        guard !facts.has("container") else {
            throw Refusal("it is a container, and cannot boot a kernel of its own")
        }
    }

    /// A machine of the image that never had a cluster's cloud-config is a cluster of one.
    private func checkCluster() throws(Refusal) {
        guard facts.has("joined") || facts.has("store"), !facts.has("removed") else { return }
        let advice = "To give that up, run 'martlet machine reset --local --no-reboot' on it"
        let isAlone = report.json("own-machines")?.items.map { $0.count <= 1 }
        guard isAlone ?? (!facts.has("joined") && !facts.has("authority")) else {
            throw Refusal(
                "it is already in another cluster. Retire it there with 'martlet machine retire'. "
                    + advice)
        }
        guard let units = report.json("own-units")?.items?.count,
            let keys = facts.number("own-keys")
        else { throw Refusal("it has the data of a store, which does not answer. \(advice)") }
        guard units + keys == 0 else {
            throw Refusal(
                "it is a cluster of its own, with \(counted(units, "unit")) and "
                    + "\(counted(keys, "key")). \(advice)")
        }
    }

    private mutating func checkHardware(_ kit: Kit) {
        if facts["secure-boot"] == "1" {
            reasons.append("Secure Boot is on, and Martlet's kernel is not signed. Turn it off")
        }
        let memory = (facts.number("memory") ?? 0) << 10
        if memory < kit.memory {
            reasons.append(
                "it has \(memory >> 20) MiB of memory, and the installation needs \(kit.memory >> 20)"
            )
        } else if report.jumpMethods(kit).isEmpty {
            reasons.append(
                "it has too little free memory for kexec, and no GRUB to boot by. Stop its applications"
            )
        }
        // The payload lies there as it came, and once more with the files to keep.
        if (facts.number("free-space") ?? .max >> 10) << 10 < 2 * kit.size {
            reasons.append("it has less than \((2 * kit.size) >> 20) MiB free in /var/lib")
        }
        do throws(Refusal) { disk = try DiskChoice.original(report) } catch {
            reasons += error.reasons
        }
        checkDrivers(kit)
    }

    private mutating func checkDrivers(_ kit: Kit) {
        let devices = KeptNetwork(report).cards + (disk.map { [$0.name] } ?? [])
        for row in facts.rows("driver")
        where row.count == 2 && devices.contains(row[0]) && !kit.hasDriver(row[1]) {
            reasons.append(
                "its '\(row[0])' needs the driver '\(row[1])', which this kit lacks. "
                    + (kit.isGeneric
                        ? "Add it to compose/os/modules-generic"
                        : "Build one with 'compose/kit --kernel generic'"))
        }
    }

    /// The new system must be reachable in the same way as the old one.
    private mutating func checkLogin() {
        if facts.number("keys") ?? 0 == 0 {
            reasons.append(
                "its user has no key in ~/.ssh/authorized_keys, and Martlet admits only keys. "
                    + "Add yours with 'ssh-copy-id'")
        }
        if let port = report.sshPort, port != "22" {
            reasons.append("SSH reaches it on port \(port), and Martlet listens on port 22")
        }
        if let address = report.sshAddress, !KeptNetwork(report).addresses.contains(address) {
            reasons.append(
                "SSH reaches it at \(address), which is on a tunnel or another link that Martlet "
                    + "would not have. Use the address of a network card")
        }
    }
}

extension HostReport {
    /// In the order in which to try them. One that an earlier run has tried comes last.
    func jumpMethods(_ kit: Kit) -> [JumpMethod] {
        let free = (facts.number("available-memory") ?? 0) << 10
        let all = JumpMethod.allCases.filter {
            $0 == .kexec ? free >= 2 * kit.size + Limits.kexecMargin : facts.has("grub")
        }
        return all.filter { $0.rawValue != facts["attempt"] }
            + all.filter { $0.rawValue == facts["attempt"] }
    }
}

extension HostCheck {
    package static func refuseRepeats(_ hosts: [(name: String, report: HostReport)]) throws(Refusal)
    {
        for (index, host) in hosts.enumerated() {
            guard
                let twin = hosts[..<index].first(where: { $0.report.bootID == host.report.bootID })
            else { continue }
            throw Refusal("'\(twin.name)' and '\(host.name)' are the same machine")
        }
    }
}
