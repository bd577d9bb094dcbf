import Base
import Compat
import Daemon
import EventLoop
@unsafe @preconcurrency import Glibc

/// The environment, the standard streams and the small files of this process.
enum ThisProcess {
    static func variable(_ name: String) -> String? {
        unsafe getenv(name).map { unsafe String(cString: $0) }
    }

    static func set(_ name: String, _ value: String?) {
        if let value { unsafe _ = setenv(name, value, 1) } else { unsafe _ = unsetenv(name) }
    }

    static var variableNames: [String] {
        (text(at: "/proc/self/environ") ?? "").split(separator: "\0").map {
            String($0).halves(at: "=").head
        }
    }

    static func print(_ line: String) { write(line, to: 1) }
    static func printError(_ line: String) { write(line, to: 2) }

    private static func write(_ line: String, to descriptor: Int32) {
        try? FileDescriptor(borrowing: descriptor).writeAll(Array((line + "\n").utf8))
    }

    static func readStandardInput() -> [UInt8] {
        (try? FileDescriptor(borrowing: 0).readAll(limit: .max)) ?? []
    }

    /// Returns nil if the file cannot be opened, and an empty text for a directory.
    static func text(at path: String) -> String? {
        guard let file = try? FileDescriptor(opening: path, O_RDONLY | O_NONBLOCK) else {
            return nil
        }
        return String(decoding: (try? file.readAll(limit: .max)) ?? [], as: UTF8.self)
    }

    static func firstLine(of path: String) -> String? {
        text(at: path).map { String($0.prefix { !$0.isNewline }) }
    }

    /// Writes in place, which the files of /sys need.
    @discardableResult
    static func write(line: String, toFile path: String) -> Bool {
        let file = try? FileDescriptor(opening: path, O_WRONLY | O_CREAT | O_TRUNC)
        return (try? file?.writeAll(Array((line + "\n").utf8))) != nil
    }

    static func files<Value>(_ what: String, _ body: () throws -> Value) throws(Failure) -> Value {
        do { return try body() } catch { throw Failure("cannot \(what): \(error)") }
    }

    /// A directory that only this user can enter.
    static func temporaryFolder(in parent: String) throws(Failure) -> String {
        let path = "\(parent)/martlet-\(Hex.id(Loop.seed()))"
        guard unsafe mkdir(path, 0o700) == 0 else { throw systemFailure("create '\(path)'") }
        return path
    }

    private static func systemFailure(_ what: String) -> Failure {
        Failure("cannot \(what): \(SmallFile.Fault.system(errno))", exitCode: 125)
    }

    /// Replaces this process.
    static func exec(_ words: [String]) throws(Failure) -> Never {
        let arguments = unsafe words.map { unsafe strdup($0) } + [nil]
        unsafe _ = execvp(words[0], arguments)
        throw systemFailure("run '\(words[0])'")
    }
}
