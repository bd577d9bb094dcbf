internal import CloudConfig
internal import Glibc

/// A failed system call.
struct SystemError: Error {
    var reason: String

    init(reason: String) { self.reason = reason }

    init(_ code: Int32 = errno) {
        let text = unsafe String(cString: strerror(code))
        reason = text.prefix(1).lowercased() + text.dropFirst()
    }

    @discardableResult
    static func check<Result: BinaryInteger>(_ result: Result) throws(SystemError) -> Result {
        guard result >= 0 else { throw SystemError() }
        return result
    }

    func diagnostic(_ verb: String, _ object: String, line: Int = 0) -> Diagnostic {
        Diagnostic(.error, line: line, "cannot \(verb) '\(object)': \(reason)")
    }
}

/// An open file or directory. No method follows a symbolic link.
final class Descriptor {
    let raw: Int32

    init(_ raw: Int32) { self.raw = raw }
    deinit { close(raw) }

    /// Nil when `name` does not exist.
    func info(_ name: String) throws(SystemError) -> stat? {
        var info = stat()
        if unsafe fstatat(raw, name, &info, AT_SYMLINK_NOFOLLOW) == 0 { return info }
        guard errno == ENOENT else { throw SystemError() }
        return nil
    }

    func target(_ name: String) throws(SystemError) -> String {
        var buffer = [CChar](repeating: 0, count: Int(PATH_MAX))
        let count = try SystemError.check(unsafe readlinkat(raw, name, &buffer, Int(PATH_MAX)))
        return String(decoding: buffer[..<count].map(UInt8.init(bitPattern:)), as: UTF8.self)
    }

    /// A file that is created is readable by its owner alone.
    func file(_ name: String, _ flags: Int32) throws(SystemError) -> Descriptor {
        let flags = flags | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK
        return Descriptor(try SystemError.check(unsafe openat(raw, name, flags, 0o600)))
    }

    /// With `creating`, a missing directory is made with that mode, whatever the umask.
    func subdirectory(_ name: String, creating mode: UInt32? = nil) throws(SystemError)
        -> Descriptor
    {
        guard let mode, try info(name) == nil else { return try file(name, O_RDONLY | O_DIRECTORY) }
        try SystemError.check(unsafe mkdirat(raw, name, mode))
        let directory = try file(name, O_RDONLY | O_DIRECTORY)
        try directory.set(mode: mode, owner: nil)
        try SystemError.check(fsync(raw))
        return directory
    }

    /// The owner comes first, because changing it clears the set-user-ID bit.
    func set(mode: UInt32, owner: Accounts.Owner?) throws(SystemError) {
        if let owner { try SystemError.check(fchown(raw, owner.user, owner.group)) }
        try SystemError.check(fchmod(raw, mode))
    }

    func names() throws(SystemError) -> [String] {
        guard let stream = unsafe fdopendir(dup(raw)) else { throw SystemError() }
        defer { unsafe closedir(stream) }
        var names: [String] = []
        while let entry = unsafe readdir(stream) {
            let name = unsafe withUnsafePointer(to: &entry.pointee.d_name) {
                unsafe String(cString: UnsafeRawPointer($0).assumingMemoryBound(to: CChar.self))
            }
            if name != ".", name != ".." { names.append(name) }
        }
        return names.sorted()
    }

    func readAll(limit: Int) throws(SystemError) -> [UInt8] {
        let size = 16 << 10
        var bytes: [UInt8] = []
        var block = [UInt8](repeating: 0, count: size)
        while bytes.count <= limit {
            let count = try SystemError.check(unsafe read(raw, &block, size))
            if count == 0 { return bytes }
            bytes += block[..<count]
        }
        throw SystemError(EFBIG)
    }

    func writeAll(_ bytes: [UInt8]) throws(SystemError) {
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = unsafe rest.withUnsafeBytes { unsafe write(raw, $0.baseAddress, $0.count) }
            rest = rest.dropFirst(try SystemError.check(count))
        }
    }
}
