import Base
import Compat
import Daemon
@unsafe @preconcurrency import Glibc

/// podman's `precreate` hook for the containers of Compose services; see oci-hooks(5).
enum ComposeHook {
    static func run() throws(Failure) {
        let config = try ThisProcess.files("read the container's configuration") {
            RuntimeConfig(try JSON(parsing: ThisProcess.readStandardInput()))
        }
        if let root = config.root, let directory = config.directoryToCreate {
            try create(directory, in: root)
        }
        ThisProcess.print(config.adjusted.line)
    }

    /// Changes the root of this process, so that no link of the image leads to the machine's files.
    private static func create(_ directory: String, in root: String) throws(Failure) {
        guard unsafe chroot(root) == 0, unsafe chdir("/") == 0 else {
            throw Failure("cannot enter '\(root)': \(SmallFile.Fault.system(errno))")
        }
        umask(0o022)
        // podman looks at the directory next, and its error names what is wrong.
        try? SmallFile.makeFolder(directory)
    }
}
