import Base
import Compat
import Daemon
@unsafe @preconcurrency import Glibc

/// Replaces the links among the mount sources of a container with a user namespace by their targets.
enum MountLinks {
    private static let limit = 16 << 20

    static func follow(in path: String) throws(Failure) {
        try ThisProcess.files("rewrite '\(path)'") {
            let config = RuntimeConfig(try JSON(parsing: SmallFile.read(path, limit: limit)))
            // The file keeps its owner and its mode, because it has the container's variables.
            try FileDescriptor(opening: path, O_WRONLY | O_TRUNC)
                .writeAll(Array(config.resolvingSources(target).line.utf8))
        }
    }

    private static func target(of path: String) -> String? {
        guard let resolved = unsafe realpath(path, nil) else { return nil }
        defer { unsafe free(resolved) }
        return unsafe String(cString: resolved)
    }
}
