internal import Base
internal import Daemon

/// Messages in a stream of bytes: each has its length in 4 bytes, little-endian.
///
/// An archive is a sequence of frames that ends with an empty one, so that a lost connection is not
/// taken for its end. Whoever reads an export answers each frame with one byte.
package struct Frames {
    /// The bytes of an archive in one frame.
    package static let part = 1 << 20

    private var buffer: [UInt8] = []

    package init() {}

    package static func encode(_ bytes: [UInt8]) -> [UInt8] {
        var frame: [UInt8] = []
        frame.append(little: UInt32(bytes.count))
        return frame + bytes
    }

    /// Returns the frames that these bytes complete; nil if one is too long.
    package mutating func add(_ bytes: [UInt8]) -> [[UInt8]]? {
        buffer += bytes
        var (frames, start) = ([[UInt8]](), 0)
        defer { buffer.removeFirst(start) }
        while buffer.count >= start + 4 {
            let size = Int(buffer.span.little(UInt32.self, at: start))
            guard size <= Frames.part else { return nil }
            let end = start + 4 + size
            guard buffer.count >= end else { break }
            frames.append(Array(buffer[(start + 4)..<end]))
            start = end
        }
        return frames
    }

    static func write(_ bytes: [UInt8], to file: FileDescriptor) throws {
        try file.writeAll(encode(bytes))
    }

    /// Reads nothing beyond the frame.
    static func read(from file: FileDescriptor) throws -> [UInt8] {
        let head = try file.read(upTo: 4)
        let size = head.count == 4 ? Int(head.span.little(UInt32.self, at: 0)) : .max
        guard size <= Limits.frame, case let bytes = try file.read(upTo: size), bytes.count == size
        else {
            throw VolumeFailure("the connection was lost", isPermanent: false)
        }
        return bytes
    }
}

extension FileDescriptor {
    /// Returns fewer bytes only at the end of the file.
    func read(upTo count: Int) throws -> [UInt8] {
        var bytes: [UInt8] = []
        while bytes.count < count,
            case let more = try read(limit: min(count - bytes.count, Frames.part)), !more.isEmpty
        {
            bytes += more
        }
        return bytes
    }
}
