internal import CommandBase
internal import Compose
internal import Daemon
internal import Glibc

extension Workstation {
    /// This computer, with the command's environment and standard input.
    init(_ session: CommandContext) throws(CommandError) {
        guard let path = unsafe getcwd(nil, 0) else {
            throw .failed("cannot find the working directory: \(FileError.system(errno))")
        }
        let directory = unsafe String(cString: path)
        unsafe free(path)
        var environment: [String: String] = [:]
        for entry in session.environment(adding: []).map(\.unicodeScalars) {
            guard let equals = entry.firstIndex(of: "=") else { continue }
            environment[String(entry[..<equals])] = String(entry[equals...].dropFirst())
        }
        let input = session.terminal.input
        self.init(
            directory: directory, environment: environment, kind: Workstation.kind(of:),
            read: { Workstation.read($0, limit: $1, input: input) }, names: Workstation.names(in:),
            permissions: Workstation.permissions(of:))
    }

    private static func permissions(of path: String) -> Permissions? {
        var facts = stat()
        guard unsafe stat(path, &facts) == 0 else { return nil }
        return Permissions(mode: facts.st_mode, owner: facts.st_uid)
    }

    private static func kind(of path: String) -> FileKind {
        var facts = stat()
        guard unsafe stat(path, &facts) == 0 else {
            return errno == ENOENT || errno == ENOTDIR
                ? .missing : .unreadable(reason: FileError.system(errno).description)
        }
        switch facts.st_mode & S_IFMT {
        case S_IFREG:
            return .file(size: Int(facts.st_size), isExecutable: facts.st_mode & 0o100 != 0)
        case S_IFDIR: return .folder
        default: return .special
        }
    }

    private static func read(_ path: String, limit: Int, input: Int32) -> Result<[UInt8], Failure> {
        do throws(FileError) {
            guard path == standardInput else {
                return .success(try SmallFile.read(path, limit: limit))
            }
            return .success(try FileDescriptor(borrowing: input).readAll(limit: limit))
        } catch {
            return .failure(
                Failure(
                    error == .tooLarge
                        ? "it is larger than the limit of \(limit >> 10) KiB" : error.description))
        }
    }

    private static func names(in folder: String) -> Result<[String], Failure> {
        do throws(FileError) {
            return .success(try SmallFile.allNames(in: folder).filter { $0 != "." && $0 != ".." })
        } catch {
            return .failure(Failure(error.description))
        }
    }
}
