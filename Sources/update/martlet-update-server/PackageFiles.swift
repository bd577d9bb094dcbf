import EventLoop
import Glibc
import HTTP
import Wire

/// Streams packages from a directory, whole or from the offset of a `Range` header.
final class PackageFiles {
    private let folder: String
    private let worker: Worker<Void>

    init(folder: String, on loop: Loop) {
        self.folder = folder
        worker = Worker(on: loop, name: "packages") {}
    }

    func serve(_ package: OmahaPackage, to exchange: Exchange) {
        let (path, size) = ("\(folder)/\(package.name)", Int(clamping: package.size))
        var status = stat()
        guard unsafe stat(path, &status) == 0, status.st_size == size,
            unsafe access(path, R_OK) == 0
        else {
            return exchange.refuse(
                404, "the server has no readable file of \(size) bytes at '\(path)'")
        }
        let type = [("Content-Type", "application/octet-stream"), ("Accept-Ranges", "bytes")]
        guard let range = exchange.header("range").flatMap({ Self.range($0, size: size) }) else {
            exchange.begin(200, type, length: size)
            return send(0..<size, of: path, to: exchange)
        }
        guard !range.isEmpty else {
            return exchange.refuse(
                416, "the range is beyond the file", [("Content-Range", "bytes */\(size)")])
        }
        exchange.begin(
            206,
            type + [("Content-Range", "bytes \(range.lowerBound)-\(range.upperBound - 1)/\(size)")],
            length: range.count)
        send(range, of: path, to: exchange)
    }

    /// Nil for the forms that may be ignored (RFC 9110, 14.2).
    private static func range(_ header: String, size: Int) -> Range<Int>? {
        let ends = header.trimmingPrefix("bytes=").split(
            separator: "-", omittingEmptySubsequences: false)
        guard ends.count == 2, let first = Int(ends[0]),
            let last = ends[1].isEmpty ? Int.max : Int(ends[1]), first <= last
        else { return nil }
        return min(first, size)..<min(last, size - 1) + 1
    }

    private func send(_ range: Range<Int>, of path: String, to exchange: Exchange) {
        guard !range.isEmpty, exchange.method != "HEAD" else { return exchange.end() }
        worker.perform { _ in
            Self.read(range.prefix(Limits.block), of: path)
        } then: { [self] bytes in
            guard !bytes.isEmpty else { return exchange.disconnect() }
            exchange.send(bytes)
            exchange.whenDrained { self.send(range.dropFirst(bytes.count), of: path, to: exchange) }
        }
    }

    /// Empty after an error.
    private static func read(_ range: Range<Int>, of path: String) -> [UInt8] {
        let file = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return [] }
        defer { close(file) }
        return unsafe [UInt8](unsafeUninitializedCapacity: range.count) { buffer, count in
            count = max(0, unsafe pread(file, buffer.baseAddress, range.count, range.lowerBound))
        }
    }
}
