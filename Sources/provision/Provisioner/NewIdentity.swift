internal import Base
internal import CloudConfig
internal import Daemon
internal import DataSources
internal import Glibc
internal import Join
internal import TLS

/// What a reset gives a machine whose disk is a copy of another one's. The reset's marker holds it,
/// so a run that finishes an interrupted reset does the same.
struct NewIdentity {
    let name: String
    let machineID: String
    /// The name of the original.
    let formerName: String

    init(name: String, formerName: String) throws(Diagnostic) {
        if let fault = Join.fault(inName: name) {
            throw Diagnostic(.error, "the new name is '\(name)', but \(fault)")
        }
        guard Names.isHostName(name), name.lowercased() != "localhost" else {
            throw Diagnostic(.error, "'\(name)' cannot be a machine's host name")
        }
        guard name.lowercased() != formerName.lowercased() else {
            throw Diagnostic(
                .error, "'\(name)' is its present name; choose one that no machine has")
        }
        (self.name, self.formerName) = (name, formerName)
        machineID = Hex.text(Secret.random(count: 16))
    }

    /// Nil for the empty marker of an ordinary reset.
    init?(marker: String) {
        let lines = marker.split(separator: "\n").map(String.init)
        guard lines.count == 3 else { return nil }
        (name, machineID, formerName) = (lines[0], lines[1], lines[2])
    }

    var marker: String { "\(name)\n\(machineID)\n\(formerName)\n" }

    /// Where the copies of the original's volumes go.
    var volumesFolder: String { "/var/lib/copied-from-\(formerName)" }
}

extension Provisioner {
    private static let assignments = "/var/lib/martlet/scheduler"
    private static let podmanVolumes = "/var/lib/containers/storage/volumes"

    /// Moves the volumes to where no unit finds them. They are the original's data of some earlier time.
    func setVolumesAside(_ identity: NewIdentity) throws(Diagnostic) {
        let units = try tree.names(in: Provisioner.assignments).filter {
            tree.exists("/run/systemd/system/\($0)")
        }
        if !units.isEmpty { try systemctl.run(["stop"], units).check("stop the original's units") }
        let target = identity.volumesFolder
        for name in try tree.names(in: Provisioner.podmanVolumes)
        where tree.exists("\(Provisioner.podmanVolumes)/\(name)/_data") {
            try move("\(Provisioner.podmanVolumes)/\(name)", to: "\(target)/volumes/\(name)")
        }
        let volumes = try tree.names(in: target + "/volumes")
        if !volumes.isEmpty {
            // podman has no record of a written relative mount, and would take its name for a prefix.
            let script = """
                for name; do podman volume exists "$name"; case $? in \
                0) podman volume rm --force "$name" ;; 1) ;; *) false ;; esac || exit; done
                """
            try Subprocess(["sh", "-c", script, "sh"] + volumes, on: loop).check(
                "remove the original's volumes from podman")
        }
        for name in try stateDirectories() {
            // With DynamicUser=, the first is a link to the second.
            for path in [name, "private/\(name)"] {
                try move("/var/lib/\(path)", to: "\(target)/state/\(path)")
            }
        }
        if tree.exists(target) { outcome.changes.append("move the volumes to \(target)") }
    }

    /// Those that the scheduler has reported as volumes, but none of the system's own.
    private func stateDirectories() throws(Diagnostic) -> [String] {
        try tree.text(Provisioner.assignments + "/.state-directories").split(separator: "\n")
            .filter { name in
                let parts = name.split(separator: "/")
                return !parts.contains("..")
                    && !["martlet", "containers", "systemd", "private", "."].contains(
                        parts.first ?? ".")
            }.map(String.init)
    }

    private func move(_ source: String, to target: String) throws(Diagnostic) {
        var status = stat()
        guard unsafe lstat(source, &status) == 0 else { return }
        let folder = String(target[..<(target.lastIndex(of: "/") ?? target.endIndex)])
        for words in [
            ["install", "--directory", "--mode=700", "--", folder],
            ["mv", "--no-target-directory", "--backup=numbered", "--", source, target],
        ] {
            try Subprocess(words, on: loop).check("move '\(source)' to '\(target)'")
        }
    }

    /// Writes the machine ID and the host name, and replaces the SSH host keys.
    func assume(_ identity: NewIdentity) throws(Diagnostic) {
        let files: [(String, String, UInt32)] = [
            ("/etc/machine-id", identity.machineID, 0o444), (Paths.hostName, identity.name, 0o644),
        ]
        // On a first boot, systemd may have mounted a transient ID over the file.
        _ = Subprocess(["umount", "/etc/machine-id"], on: loop)
        for (path, line, mode) in files {
            try tree.write(
                Plan.Entry(path: path, content: .file(Array("\(line)\n".utf8), mode: mode)))
        }
        try setHostName(identity.name)
        let hostKeys = try tree.names(in: "/etc/ssh").filter { $0.hasPrefix("ssh_host_") }
        for path in hostKeys.map({ "/etc/ssh/\($0)" }) + ["/var/lib/systemd/random-seed"] {
            try tree.write(Plan.Entry(path: path, content: .absent))
        }
        if tree.exists("/usr/sbin/sshd") {
            try Subprocess(["ssh-keygen", "-A"], on: loop).check("create SSH host keys")
        }
    }
}
