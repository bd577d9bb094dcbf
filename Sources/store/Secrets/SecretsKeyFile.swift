internal import Disk
internal import Glibc

/// The file that holds a member's `SecretsKeyring`.
package struct SecretsKeyFile: Equatable, Sendable {
    package struct Failure: Error, Equatable, Sendable, CustomStringConvertible {
        package var description: String
    }

    private let file: PrivateFile

    package init(path: String) { file = PrivateFile(path: path) }

    /// The default for a data directory: /var/lib/martlet/keys/NAME/secrets.key for the packaged
    /// unit's, and `DIRECTORY.secrets-key` for any other. If that file cannot be created, or a key
    /// file is inside the directory already, the one inside is used.
    package init(dataDirectory: String) {
        let inside = SecretsKeyFile(inside: dataDirectory)
        let outside = SecretsKeyFile(outside: dataDirectory)
        self = !inside.file.exists && outside.isUsable ? outside : inside
    }

    package init(inside dataDirectory: String) { self.init(path: dataDirectory + "/secrets.key") }

    private init(outside dataDirectory: String) {
        var path = dataDirectory
        while path.count > 1, path.hasSuffix("/") { path.removeLast() }
        if [".", ".."].contains(PrivateFile(path: path).name), let real = unsafe realpath(path, nil)
        {
            path = unsafe String(cString: real)
            unsafe free(real)
        }
        let data = PrivateFile(path: path)
        self.init(
            path: data.directory == SecretsKeyFile.packagedData
                ? "\(SecretsKeyFile.packagedKeys)/\(data.name)/secrets.key" : path + ".secrets-key")
    }

    private static let packagedData = "/var/lib/martlet/store"
    private static let packagedKeys = "/var/lib/martlet/keys"

    package var path: String { file.path }

    private var isPackaged: Bool {
        PrivateFile(path: file.directory).directory == SecretsKeyFile.packagedKeys
    }

    private var isUsable: Bool {
        if unsafe file.exists || access(file.directory, W_OK) == 0 { return true }
        let parent = PrivateFile(path: SecretsKeyFile.packagedKeys).directory
        return unsafe isPackaged && access(parent, W_OK) == 0
    }

    /// Whether users other than the owner and the group may access the file.
    package var isPublic: Bool {
        var status = stat()
        return unsafe stat(path, &status) == 0 && status.st_mode & 0o007 != 0
    }

    /// Empty if there is no file.
    package func read() throws(Failure) -> SecretsKeyring {
        let bytes: [UInt8]?
        do throws(DiskFailure) { bytes = try file.read(limit: Limits.fileBytes + 1) } catch {
            throw Failure(description: error.description)
        }
        do throws(SecretsKeyring.Fault) { return try SecretsKeyring(file: bytes ?? []) } catch {
            throw Failure(description: "cannot use the secrets key file '\(path)': \(error)")
        }
    }

    /// Adds keys durably, and returns all that the file holds. A file that cannot be read is never
    /// overwritten.
    @discardableResult
    package func add(_ keys: SecretsKeyring) throws(Failure) -> SecretsKeyring {
        let present = try read()
        let union: SecretsKeyring
        do throws(SecretsKeyring.Fault) { union = try present.adding(keys) } catch {
            throw Failure(description: "cannot add a key to '\(path)': \(error)")
        }
        if union != present { try write(union) }
        return union
    }

    /// Removes keys durably. `keeping` is added, in case the file was replaced.
    package func remove(_ ids: [UInt64], keeping: SecretsKeyring) throws(Failure) {
        try write(add(keeping.removing(ids)).removing(ids))
    }

    private func write(_ keys: SecretsKeyring) throws(Failure) {
        do throws(DiskFailure) {
            if isPackaged { try makePackagedDirectory() }
            try file.replace(with: keys.file)
        } catch {
            throw Failure(description: error.description)
        }
        if isPackaged { giveToOwnerOfDirectory() }
    }

    /// systemd creates the directory when it starts the member; a restore can come before that.
    private func makePackagedDirectory() throws(DiskFailure) {
        try PrivateFile(path: SecretsKeyFile.packagedKeys).makeDirectory(mode: 0o755)
        try PrivateFile(path: file.directory).makeDirectory(mode: 0o700)
    }

    /// Root restores a member that runs as another user. systemd corrects the owner only if that of
    /// the directory is wrong.
    private func giveToOwnerOfDirectory() {
        var status = stat()
        guard geteuid() == 0, unsafe stat(file.directory, &status) == 0 else { return }
        unsafe _ = lchown(path, status.st_uid, status.st_gid)
    }
}
