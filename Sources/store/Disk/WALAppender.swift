internal import Base
internal import CLinux
internal import Glibc

/// Writes a segment from front to back, in whole blocks and past the page cache (open(2), O_DIRECT).
///
/// Nobody reads a log while all is well. Through the cache each group would take pages from the state, and the
/// first write into a page that is not there would wait until the disk has read it. The block in which a write
/// ends is kept here for the next one; the rest of that block is zeroed.
@safe struct Appender: ~Copyable {
    let file: Descriptor
    /// Begins with what the file holds from the last block's start up to `end`.
    private let buffer: UnsafeMutableRawBufferPointer
    /// Of the last write; nil when none is known to have ended.
    private var end: Int?

    fileprivate static let block = Disk.Limits.blockBytes

    /// Where the file system does not know O_DIRECT, the same blocks go through the cache.
    init(_ file: consuming Descriptor) {
        martlet_pass_cache(file.number, true)
        self.file = file
        unsafe buffer = .allocate(byteCount: Disk.Limits.fillBytes, alignment: Appender.block)
    }

    deinit { unsafe buffer.deallocate() }

    mutating func write(_ bytes: Bytes, at offset: Int) throws(DiskFailure) {
        if end.take() != offset { try readBlock(upTo: offset) }
        var done = 0
        while done < bytes.count {
            done += try writePiece(of: bytes.extracting(done...), at: offset + done)
        }
        end = offset + done
    }

    private func readBlock(upTo offset: Int) throws(DiskFailure) {
        let kept = offset % Appender.block
        guard kept > 0 else { return }
        let bytes = try Descriptor(opening: file.path, O_RDONLY).read(offset - kept..<offset)
        guard bytes.count == kept else { throw .of("read", file.path, EIO) }
        unsafe buffer.copyBytes(from: bytes)
    }

    /// As many as the buffer has room for; returns how many.
    private func writePiece(of bytes: Bytes, at offset: Int) throws(DiskFailure) -> Int {
        let start = unsafe buffer.baseAddress!
        let kept = offset % Appender.block
        let count = unsafe min(bytes.count, buffer.count - kept)
        let (filled, tail) = (kept + count, (kept + count) % Appender.block)
        let padding = tail == 0 ? 0 : Appender.block - tail
        unsafe bytes.withUnsafeBytes { unsafe _ = memcpy(start + kept, $0.baseAddress!, count) }
        unsafe memset(start + filled, 0, padding)
        let blocks = unsafe UnsafeRawBufferPointer(start: start, count: filled + padding)
        try file.write(blocks: unsafe Bytes(_unsafeBytes: blocks), at: offset - kept)
        unsafe memmove(start, start + filled - tail, tail)
        return count
    }
}

extension Descriptor {
    /// Zeroes whole blocks from `offset`, which is the start of one. An untouched mapping takes no
    /// memory, whereas the allocator would keep a buffer for each thread that has filled a segment.
    func writeZeros(_ count: Int, at offset: Int) throws(DiskFailure) {
        martlet_pass_cache(number, true)
        let size = (count + Appender.block - 1) / Appender.block * Appender.block
        let start = unsafe mmap(nil, size, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)
        guard unsafe start != MAP_FAILED else { throw .of("mmap", path, errno) }
        defer { unsafe munmap(start, size) }
        let blocks = unsafe UnsafeRawBufferPointer(start: start, count: size)
        try write(blocks: unsafe Bytes(_unsafeBytes: blocks), at: offset)
    }

    fileprivate func write(blocks: Bytes, at offset: Int) throws(DiskFailure) {
        do {
            try write(blocks, at: offset)
        } catch {
            // The disk has larger blocks, or took a part of one.
            guard case .io(let fault) = error, fault.code == EINVAL else { throw error }
            martlet_pass_cache(number, false)
            try write(blocks, at: offset)
        }
    }
}
