internal import Base
internal import Daemon
internal import EventLoop
internal import Glibc

/// Packs and unpacks the files of `martlet compose cp`, with tar.
package enum CopyArchive {
    private static let block = 256 << 10

    /// The arguments with which tar writes the archive. The source gets `name`, and without one the
    /// archive has the entries of a directory.
    package static func arguments(
        _ path: String, isDirectory: Bool, as name: String?, followsLink: Bool, keepsOwners: Bool
    ) throws -> [String] {
        let literal = (name ?? "").map { "\\,&".contains($0) ? "\\\($0)" : "\($0)" }.joined()
        let members: [String] =
            if !isDirectory {
                (followsLink ? ["--dereference"] : [])
                    + ["--absolute-names", "--transform=s,.*,\(literal),S", "--", path]
            } else if name != nil {
                ["--transform=s,^[.],\(literal),S", "--directory=\(path)", "."]
            } else {
                // The directory itself is left out, or the destination would get its owner and mode.
                ["--directory=\(path)", "--files-from=/dev/null", "--"]
                    + (try Paths.open(path).names())
            }
        return ["--create", "--file=-", "--numeric-owner", "--no-unquote"]
            + (keepsOwners ? [] : ["--owner=0", "--group=0"]) + members
    }

    /// Returns a function that gives the archive's bytes, and none at its end.
    package static func pack(
        _ path: String, isDirectory: Bool, as name: String?, followsLink: Bool, keepsOwners: Bool
    ) throws -> () throws -> [UInt8] {
        let tar = try Tool(
            ["tar"]
                + arguments(
                    path, isDirectory: isDirectory, as: name, followsLink: followsLink,
                    keepsOwners: keepsOwners))
        return {
            let bytes = try tar.output?.read(limit: block) ?? []
            if bytes.isEmpty { try tar.finish() }
            return bytes
        }
    }

    /// Unpacks one file, or the entries of a directory, that `receive` passes to its argument.
    ///
    /// The archive is the container's, so it goes into an empty directory first. There tar lets it
    /// write nothing outside, and a transfer that fails replaces nothing.
    package static func unpack(
        into directory: String, isDirectory: Bool, as name: String?, keepsOwners: Bool,
        receive: (([UInt8]) -> Bool) throws -> Void
    ) throws {
        let staging = "\(directory)/.martlet-cp-\(Hex.id(Loop.seed()))"
        try Paths.attempt("write to", directory) {
            _ = try FileError.check(unsafe mkdir(staging, 0o777))
        }
        defer { try? Paths.remove(staging) }
        let tar = try Tool(
            ["tar", "--extract", "--file=-", "--numeric-owner", "--directory=\(staging)"]
                + ["--ignore-zeros"] + (keepsOwners ? [] : ["--no-same-owner"]))
        var isReading = true
        do {
            try receive { bytes in
                isReading = (try? tar.input?.writeAll(bytes)) != nil
                return isReading
            }
        } catch  where isReading {
            _ = tar.wait()
            throw error
        } catch {}
        try tar.finish()
        try install(staging, at: name.map { "\(directory)/\($0)" } ?? directory, isDirectory)
    }

    private static func install(_ staging: String, at target: String, _ isDirectory: Bool) throws {
        let entries = try Paths.open(staging).names().map { "\(staging)/\($0)" }
        guard isDirectory else {
            guard entries.count == 1 else {
                throw VolumeFailure("the source has changed meanwhile")
            }
            return try Paths.rename(entries[0], to: target)
        }
        guard try Paths.exists(target) else { return try Paths.rename(staging, to: target) }
        guard !entries.isEmpty else { return }
        try Tool.run(
            ["cp", "--archive", "--remove-destination", "--target-directory=\(target)", "--"]
                + entries)
    }
}
