internal import CLinux
internal import Glibc

/// A file, read into the page cache and looked at there: to clear memory for a copy of a segment and to copy
/// it took half of a start. Nobody may shorten the file meanwhile.
@safe package final class MappedFile {
    private let bytes: UnsafeRawBufferPointer

    /// What the disk cannot read is an error here, and not a signal later.
    init(_ file: borrowing Descriptor, count: Int) throws(DiskFailure) {
        var start: UnsafeRawPointer?
        let code = count == 0 ? 0 : unsafe martlet_map(file.number, count, &start)
        guard code == 0 else { throw .of("read", file.path, -code) }
        unsafe bytes = UnsafeRawBufferPointer(start: start, count: count)
    }

    deinit { unsafe munmap(UnsafeMutableRawPointer(mutating: bytes.baseAddress), bytes.count) }

    package var span: Swift.Span<UInt8> {
        @_lifetime(borrow self) get {
            unsafe _overrideLifetime(Swift.Span(_unsafeBytes: bytes), borrowing: self)
        }
    }
}
