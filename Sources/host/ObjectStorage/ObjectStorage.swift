/// Named files in a directory or an S3-compatible bucket.
///
/// A `StorageLocation` says where, and with which credentials; `open` returns its `ObjectStore`.
/// All calls block.
///
/// Invariants:
/// - An object gets its name only when it is complete and its SHA-256 has been compared.
/// - A listing is complete, or a failure. A bucket's request fails only after `BucketRetries`.
/// - No failure's text contains a credential, or text of a server that could repeat one.
///
/// Imports: `Fetch`, `Daemon`, `EventLoop`, `TLS`, `XML`, `CTLS`, `Base`, the C library. Never: the
/// meaning of an object, the store.
internal import Base
package import Daemon
internal import Glibc

package struct StoredObject: Equatable, Sendable {
    package var name: String
    package var size: Int

    package init(name: String, size: Int) { (self.name, self.size) = (name, size) }
}

/// The reason alone; the caller says what failed, and where.
package struct StorageFailure: Error, Equatable, Sendable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

package protocol ObjectSource {
    /// The objects whose names begin with `prefix`, sorted by name.
    func list(prefix: String) throws(StorageFailure) -> [StoredObject]
    /// Passes the content to `receive`, which returns false to stop the transfer.
    func get(_ name: String, receive: ([UInt8]) -> Bool) throws(StorageFailure)
}

/// Names consist of ASCII letters, digits, '.', '_' and '-'.
package protocol ObjectStore: ObjectSource {
    /// Stores the whole file, in place of an object of that name.
    func put(_ name: String, _ file: FileDescriptor) throws(StorageFailure)
    /// A missing object is no failure.
    func delete(_ name: String) throws(StorageFailure)
}

extension ObjectStore {
    package func put(_ name: String, bytes: [UInt8]) throws(StorageFailure) {
        try put(name, try temporaryFile(bytes))
    }

    /// Writes, lists, reads and deletes a small object.
    package func check() throws(StorageFailure) {
        let name = "martlet-check-\(Hex.id(UInt64.random(in: 1...(.max))))"
        let content = Array(name.utf8)
        try put(name, bytes: content)
        do throws(StorageFailure) { try expect(name, toHold: content) } catch {
            try? delete(name)
            throw error
        }
        try delete(name)
    }

    private func expect(_ name: String, toHold content: [UInt8]) throws(StorageFailure) {
        guard try list(prefix: name) == [StoredObject(name: name, size: content.count)] else {
            throw StorageFailure("it does not list a file that was written to it")
        }
        var found: [UInt8] = []
        try get(name) { bytes in
            found += bytes
            return found.count <= Limits.block
        }
        guard found == content else {
            throw StorageFailure("it does not return what was written to it")
        }
    }

    private func temporaryFile(_ content: [UInt8]) throws(StorageFailure) -> FileDescriptor {
        guard let stream = unsafe tmpfile() else {
            throw StorageFailure("cannot create a temporary file: \(FileError.system(errno))")
        }
        defer { unsafe _ = fclose(stream) }
        let file = FileDescriptor(owning: unsafe dup(fileno(stream)))
        try withFiles { () throws(FileError) in try file.writeAll(content) }
        return file
    }
}

func withFiles<Value>(_ body: () throws(FileError) -> Value) throws(StorageFailure) -> Value {
    do throws(FileError) { return try body() } catch { throw StorageFailure(error.description) }
}

extension FileDescriptor {
    /// Reads from the start until `receive` returns false, and returns whether it reached the end.
    func readBlocks(_ receive: ([UInt8]) throws(FileError) -> Bool) throws(FileError) -> Bool {
        try rewind()
        while case let block = try read(limit: Limits.block), !block.isEmpty {
            guard try receive(block) else { return false }
        }
        return true
    }

    func rewind() throws(FileError) { try FileError.check(lseek(raw, 0, SEEK_SET)) }
}
