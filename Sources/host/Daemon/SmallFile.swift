internal import Glibc

/// A file that is read at once, when a program starts.
package enum SmallFile {
    package enum Fault: Error {
        case system(Int32)
        case tooLarge

        package var isMissing: Bool { if case .system(ENOENT) = self { true } else { false } }

        /// Whether the same read may succeed later without a change to the file.
        package var isTransient: Bool {
            guard case .system(let code) = self else { return false }
            return [EMFILE, ENFILE, ENOMEM, EINTR, EAGAIN].contains(code)
        }
    }

    package static func read(_ path: String, limit: Int) throws(Fault) -> [UInt8] {
        let file = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw .system(errno) }
        defer { close(file) }
        var bytes: [UInt8] = []
        var piece = [UInt8](repeating: 0, count: 4096)
        while true {
            let count = unsafe Glibc.read(file, &piece, piece.count)
            guard count >= 0 else { throw .system(errno) }
            if count == 0 { return bytes }
            bytes += piece[..<count]
            if bytes.count > limit { throw .tooLarge }
        }
    }

    /// Puts `bytes` in the place of whatever is at `path`: after a crash there is the old or the new.
    package static func replace(
        _ path: String, _ bytes: [UInt8], mode: UInt32 = 0o644
    ) throws(Fault) {
        let draft = path + ".new"
        let file = unsafe open(draft, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode)
        guard file >= 0 else { throw .system(errno) }
        var rest = bytes[...]
        var failure: Int32 = 0
        while !rest.isEmpty, failure == 0 {
            let count = unsafe rest.withUnsafeBytes { unsafe write(file, $0.baseAddress, $0.count) }
            if count < 0 { failure = errno } else { rest = rest.dropFirst(count) }
        }
        if failure == 0, fdatasync(file) != 0 { failure = errno }
        close(file)
        if failure == 0, unsafe rename(draft, path) != 0 { failure = errno }
        guard failure == 0 else {
            unsafe _ = unlink(draft)
            throw .system(failure)
        }
    }

    /// One that is not there is no fault.
    package static func remove(_ path: String) throws(Fault) {
        guard unsafe unlink(path) == 0 || errno == ENOENT else { throw .system(errno) }
    }

    /// Removes a folder with its files; folders within it stay, and it with them.
    package static func removeFolder(_ path: String) throws(Fault) {
        for name in try names(in: path) {
            try remove("\(path)/\(name)")
            try remove("\(path)/\(name).new")
        }
        guard unsafe rmdir(path) == 0 || errno == ENOTEMPTY || errno == EEXIST else {
            throw .system(errno)
        }
    }

    /// The files of a folder by name, but for drafts and hidden ones.
    package static func names(in folder: String) throws(Fault) -> [String] {
        try allNames(in: folder).filter { !$0.hasPrefix(".") && !$0.hasSuffix(".new") }
    }

    /// Every entry of a folder, sorted, including "." and "..".
    package static func allNames(in folder: String) throws(Fault) -> [String] {
        guard let stream = unsafe opendir(folder) else { throw .system(errno) }
        defer { unsafe _ = closedir(stream) }
        var names: [String] = []
        while let entry = unsafe readdir(stream) {
            let name = unsafe withUnsafePointer(to: &entry.pointee.d_name) {
                unsafe String(cString: UnsafeRawPointer($0).assumingMemoryBound(to: CChar.self))
            }
            names.append(name)
        }
        return names.sorted()
    }

    /// Makes a folder and those above it.
    package static func makeFolder(_ path: String, mode: UInt32 = 0o755) throws(Fault) {
        guard unsafe mkdir(path, mode) != 0, errno != EEXIST else { return }
        guard errno == ENOENT, let slash = path.lastIndex(of: "/"), slash > path.startIndex else {
            throw .system(errno)
        }
        try makeFolder(String(path[..<slash]), mode: mode)
        guard unsafe mkdir(path, mode) == 0 || errno == EEXIST else { throw .system(errno) }
    }
}

extension SmallFile.Fault: CustomStringConvertible {
    package var description: String {
        switch self {
        case .system(let code):
            let words = unsafe String(cString: strerror(code))
            return words.prefix(1).lowercased() + words.dropFirst()
        case .tooLarge: return "the file is too large"
        }
    }
}
