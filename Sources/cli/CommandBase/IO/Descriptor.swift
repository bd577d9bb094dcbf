internal import Daemon
internal import Glibc

/// The commands' files, pipes and terminals. Failures are `CommandError`s that name the file.
@safe package enum Descriptor {
    /// Writes all of it; the reason, if that fails. A reader that has gone is the reason "".
    package static func write(_ bytes: [UInt8], to descriptor: Int32) -> String? {
        do throws(FileError) {
            try FileDescriptor(borrowing: descriptor).writeAll(bytes)
            return nil
        } catch {
            return error == .system(EPIPE) ? "" : error.description
        }
    }

    /// At most `limit` bytes; none at the end.
    package static func read(
        from descriptor: Int32, limit: Int
    ) -> Result<[UInt8], CommandError> {
        do throws(FileError) {
            return .success(try FileDescriptor(borrowing: descriptor).read(limit: limit))
        } catch {
            return .failure(.failed(error.description))
        }
    }

    /// All of it, if it is no longer than `limit`.
    package static func readAll(
        from descriptor: Int32, name: String, limit: Int = Limits.inputDocument
    ) throws(CommandError) -> [UInt8] {
        do throws(FileError) {
            return try FileDescriptor(borrowing: descriptor).readAll(limit: limit)
        } catch {
            guard error == .tooLarge else { throw .failed("cannot read \(name): \(error)") }
            throw .failed("cannot read \(name): it is longer than \(Formatting.count(limit)) bytes")
        }
    }

    package static func readAll(path: String) throws(CommandError) -> [UInt8] {
        let descriptor = try openToRead(path)
        defer { close(descriptor) }
        return try readAll(from: descriptor, name: "'\(path)'")
    }

    package static func readLine(from descriptor: Int32) -> String? {
        var line: [UInt8] = []
        while case .success(let byte) = read(from: descriptor, limit: 1), byte != [0x0A] {
            guard let letter = byte.first else { return line.isEmpty ? nil : text(line) }
            line.append(letter)
        }
        return text(line)
    }

    /// A line that a terminal does not show while it is typed.
    package static func readSecret(from descriptor: Int32) -> String? {
        var before = termios()
        guard unsafe tcgetattr(descriptor, &before) == 0 else { return readLine(from: descriptor) }
        var hidden = before
        hidden.c_lflag &= ~tcflag_t(ECHO)
        _ = unsafe tcsetattr(descriptor, TCSAFLUSH, &hidden)
        defer { _ = unsafe tcsetattr(descriptor, TCSAFLUSH, &before) }
        return readLine(from: descriptor)
    }

    private static func text(_ bytes: [UInt8]) -> String {
        String(decoding: bytes, as: UTF8.self)
    }

    package static func openToRead(_ path: String) throws(CommandError) -> Int32 {
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .failed("cannot open '\(path)': \(reason())") }
        return descriptor
    }

    /// Only its owner may read what is new here.
    package static func create(_ path: String, mode: UInt32 = 0o600) throws(CommandError) -> Int32 {
        let descriptor = unsafe open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode)
        guard descriptor >= 0 else { throw .failed("cannot write '\(path)': \(reason())") }
        return descriptor
    }

    /// Writes a file that must not be there yet, and makes it last.
    package static func writeNew(
        _ path: String, _ bytes: [UInt8], mode: UInt32
    ) throws(CommandError) {
        let descriptor = unsafe open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode)
        guard descriptor >= 0 else { throw .failed("cannot create '\(path)': \(reason())") }
        defer { close(descriptor) }
        var failure = write(bytes, to: descriptor)
        if failure == nil, fsync(descriptor) != 0 { failure = reason() }
        guard let failure else { return }
        remove(path)
        throw .failed("cannot write '\(path)': \(failure)")
    }

    package static func exists(_ path: String) -> Bool { unsafe access(path, F_OK) == 0 }

    /// A folder for its owner alone; one that is there is left as it is.
    package static func makeFolder(_ path: String) throws(CommandError) {
        guard unsafe mkdir(path, 0o700) != 0, errno != EEXIST else { return }
        throw .failed("cannot create directory '\(path)': \(reason())")
    }

    /// One that nobody else has.
    package static func makeTemporaryFolder() throws(CommandError) -> String {
        let base = environment("TMPDIR") ?? "/tmp"
        var template = Array("\(base)/martlet.XXXXXX".utf8CString)
        let isMade = unsafe template.withUnsafeMutableBufferPointer {
            unsafe mkdtemp($0.baseAddress!) != nil
        }
        guard isMade else {
            throw .failed("cannot create a temporary directory in '\(base)': \(reason())")
        }
        return String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }

    package static func removeFolder(_ path: String) { unsafe _ = rmdir(path) }

    /// Replaces a file atomically and durably.
    package static func replace(_ path: String, _ bytes: [UInt8], mode: UInt32) throws(CommandError)
    {
        do throws(FileError) {
            try AtomicFile(path: path, temporary: path + ".partial")
                .replace(with: bytes, .masked(mode))
        } catch {
            throw .failed("cannot write '\(path)': \(error)")
        }
    }

    /// Syncs and closes a temporary file that was written in parts, and commits it as `path`.
    package static func finish(
        _ descriptor: Int32, _ temporary: String, as path: String
    ) throws(CommandError) {
        guard fsync(descriptor) == 0 else { throw .failed("cannot write '\(path)': \(reason())") }
        close(descriptor)
        do throws(FileError) {
            try AtomicFile(path: path, temporary: temporary).commit()
        } catch {
            throw .failed("cannot rename '\(temporary)' to '\(path)': \(error)")
        }
    }

    package static func remove(_ path: String) { unsafe unlink(path) }

    package static func close(_ descriptor: Int32) { Glibc.close(descriptor) }

    /// The length of a plain file; nil for pipes and terminals.
    package static func size(of descriptor: Int32) -> Int64? {
        var facts = stat()
        guard unsafe fstat(descriptor, &facts) == 0, facts.st_mode & S_IFMT == S_IFREG else {
            return nil
        }
        return Int64(facts.st_size)
    }

    /// The same pipe or terminal once more, for a loop to wait for: what is changed of it there does not touch
    /// who else has it. Nil for files, which are always ready.
    package static func waitable(_ descriptor: Int32) -> Int32? {
        var facts = stat()
        guard unsafe fstat(descriptor, &facts) == 0 else { return nil }
        let kind = facts.st_mode & S_IFMT
        guard kind == S_IFIFO || kind == S_IFSOCK || isatty(descriptor) == 1 else { return nil }
        let path = "/proc/self/fd/\(descriptor)"
        let again = unsafe open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC)
        return again >= 0 ? again : fcntl(descriptor, F_DUPFD_CLOEXEC, 3)
    }

    static func columns(of descriptor: Int32) -> Int? {
        var size = winsize()
        guard unsafe ioctl(descriptor, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 20 else {
            return nil
        }
        return Int(size.ws_col)
    }

    static func screen(of descriptor: Int32) -> (columns: Int, rows: Int)? {
        var size = winsize()
        guard unsafe ioctl(descriptor, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0,
            size.ws_row > 0
        else { return nil }
        return (Int(size.ws_col), Int(size.ws_row))
    }

    /// Ends the process.
    package static func exitProcess(_ code: Int32) -> Never { ProcessExit.now(code) }

    /// The whole environment, which the commands of `store lock` and `store elect` inherit.
    package static func environment() -> [String: String] {
        var found: [String: String] = [:]
        var next = unsafe environ
        while let entry = unsafe next.pointee {
            let text = unsafe String(cString: entry).unicodeScalars
            if let equals = text.firstIndex(of: "=") {
                found[String(text[..<equals])] = String(text[equals...].dropFirst())
            }
            unsafe next += 1
        }
        return found
    }

    private static func environment(_ name: String) -> String? {
        guard let value = unsafe getenv(name) else { return nil }
        return unsafe String(cString: value)
    }

    private static func reason() -> String { FileError.system(errno).description }
}
