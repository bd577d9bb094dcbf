internal import Base
internal import Daemon
internal import EventLoop
internal import Fetch
internal import Glibc
internal import ObjectStorage

/// The options and variables with which restic reaches one cluster's repository in a target.
final class ResticSettings {
    /// A cache would grow on the disk that the store needs.
    private(set) var options = ["--no-cache", "--quiet"]
    private(set) var environment = Limits.resticMemory
    private var credentials: [String] = []
    private var authorityFile: String?

    init(_ location: StorageLocation, series: String) throws {
        let own = Environment.own(["PATH", "TMPDIR"])
        // restic assembles its packs in temporary files, and /tmp may be in memory.
        let temporary = own["TMPDIR"] ?? "/var/tmp"
        environment += [
            "PATH=\(own["PATH"] ?? "/usr/local/bin:/usr/bin:/bin")", "TMPDIR=\(temporary)",
        ]
        switch location {
        case .directory(let path): options.append("--repo=local:\(path)/restic-\(series)")
        case .bucket(let bucket):
            add(bucket, "restic-\(series)")
            if let pem = bucket.authorityPEM { try trust(pem, in: temporary) }
        }
    }

    deinit { if let authorityFile { try? SmallFile.remove(authorityFile) } }

    private func add(_ bucket: BucketLocation, _ name: String) {
        let server = bucket.endpoint ?? "https://s3.\(bucket.region).amazonaws.com"
        options += [
            "--repo=s3:\(server)/\(bucket.bucket)/\(bucket.prefix)\(name)",
            "--option=s3.region=\(bucket.region)",
            "--option=s3.bucket-lookup=\(bucket.endpoint == nil ? "auto" : "path")",
        ]
        let secret = bucket.variables.filter {
            !["AWS_ENDPOINT_URL", "AWS_REGION"].contains($0.name)
        }
        credentials = secret.map(\.value)
        environment += secret.map { "\($0.name)=\($0.value)" } + ProxySettings.current.variables
    }

    private func trust(_ pem: String, in directory: String) throws {
        let path = "\(directory)/martlet-ca-\(Hex.id(Loop.seed())).pem"
        do throws(FileError) {
            let file = try FileDescriptor(opening: path, O_WRONLY | O_CREAT | O_EXCL, mode: 0o600)
            authorityFile = path
            try file.writeAll(Array(pem.utf8))
        } catch {
            throw BackupFailure("cannot write '\(path)': \(error)")
        }
        options.append("--cacert=\(path)")
    }

    /// restic repeats a server's errors, which may quote a credential.
    func redacting(_ text: String) -> String {
        credentials.reduce(text) { $0.replacing($1, with: "[redacted]") }
    }
}
