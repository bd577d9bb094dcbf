import CLinux
import Daemon
import Glibc
import ReleaseBundle

/// A bundle, a slot or a file of the ESP, which is read and written past the page cache.
final class DiskFile {
    private let path: String
    private let file: FileDescriptor
    private var descriptor: Int32 { file.raw }

    private let pacer: Pacer?
    /// Bytes that are read or written at a time.
    var sliceSize: Int { pacer == nil ? Limits.block : Limits.slice }

    init(_ path: String, _ flags: Int32, pacer: Pacer? = nil) throws(UpdateError) {
        self.path = path
        self.pacer = pacer
        do throws(FileError) {
            file = try FileDescriptor(opening: path, flags)
        } catch {
            throw .failed("cannot open '\(path)': \(error)")
        }
    }

    /// Also of a block device.
    func size() throws(UpdateError) -> Int {
        let size = lseek(descriptor, 0, SEEK_END)
        guard size >= 0 else { throw .system("measure", path) }
        return size
    }

    /// Leaves nothing in the page cache, so that a release does not displace the applications' memory.
    func write(_ bytes: [UInt8], at offset: Int) throws(UpdateError) {
        for start in stride(from: 0, to: bytes.count, by: sliceSize) {
            try writeOut(bytes[start...].prefix(sliceSize), at: offset + start)
            pacer?.step()
        }
    }

    private func writeOut(_ bytes: ArraySlice<UInt8>, at offset: Int) throws(UpdateError) {
        var done = 0
        while done < bytes.count {
            let count = unsafe bytes.dropFirst(done).withUnsafeBytes {
                unsafe pwrite(descriptor, $0.baseAddress, $0.count, offset + done)
            }
            guard count > 0 || errno == EINTR else { throw .system("write", path) }
            done += max(0, count)
        }
        // This call consumes the error of a failed write-back: a later fsync would not report it.
        let status = martlet_write_out(descriptor, Int64(offset), Int64(bytes.count))
        guard status >= 0 else {
            errno = -status
            throw .system("write", path)
        }
        posix_fadvise(descriptor, offset, bytes.count, POSIX_FADV_DONTNEED)
    }

    /// Fewer bytes only at the end of the file. Like `write`, it leaves nothing in the page cache.
    func read(_ size: Int, at offset: Int) throws(UpdateError) -> [UInt8] {
        posix_fadvise(descriptor, 0, 0, POSIX_FADV_RANDOM)
        var result = 0
        let bytes = unsafe [UInt8](unsafeUninitializedCapacity: size) { buffer, count in
            result = unsafe pread(descriptor, buffer.baseAddress, size, offset)
            count = max(0, result)
        }
        guard result >= 0 else { throw .system("read", path) }
        posix_fadvise(descriptor, offset, size, POSIX_FADV_DONTNEED)
        pacer?.step()
        return bytes
    }

    func truncate() throws(UpdateError) {
        guard ftruncate(descriptor, 0) == 0 else { throw .system("truncate", path) }
    }

    func sync() throws(UpdateError) {
        do throws(FileError) {
            try file.sync()
        } catch {
            throw .failed("cannot sync '\(path)': \(error)")
        }
    }

    static func syncDirectory(of path: String) throws(UpdateError) {
        try DiskFile(String(path[..<path.lastIndex(of: "/")!]), O_RDONLY | O_DIRECTORY).sync()
    }

    static func freeSpace(in directory: String) throws(UpdateError) -> Int {
        var space = statvfs()
        guard unsafe statvfs(directory, &space) == 0 else { throw .system("measure", directory) }
        return Int(clamping: space.f_bavail * space.f_frsize)
    }

    /// The hash of the first `size` bytes, read with O_DIRECT where the file system has it.
    func uncachedSHA256(size: Int) throws(UpdateError) -> String {
        posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED)
        martlet_pass_cache(descriptor, true)
        let buffer = UnsafeMutableRawBufferPointer.allocate(
            byteCount: sliceSize, alignment: Limits.sectorAlignment)
        defer { unsafe buffer.deallocate() }
        let hash = SHA256()
        var offset = 0
        while offset < size {
            let count = unsafe pread(descriptor, buffer.baseAddress, buffer.count, offset)
            guard count >= 0 else { throw .system("read", path) }
            guard count > 0 else {
                throw .failed("'\(path)' ends after \(offset) of \(size) bytes")
            }
            unsafe hash.update(
                UnsafeRawBufferPointer(rebasing: buffer[..<min(count, size - offset)]))
            offset += count
            pacer?.step()
        }
        return hash.finish()
    }
}
