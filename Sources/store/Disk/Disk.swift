/// A member's on-disk storage, implemented with blocking system calls.
///
/// - `DataDirectory` locks the data directory and checks its identity.
/// - `WALSegmentFiles` writes and fsyncs the WAL segments.
/// - `HighWaterMarkFile` records how far the WAL has reached.
/// - `SpaceBudget` sizes the WAL and the reserves for the volume.
/// - `DualSlots` stores the Raft term and vote in two alternating slots, so that one is always
///   readable.
/// - `Engine` is the LMDB database. Checkpoints update it while reads continue.
/// - `ArchiveWriter` and `ArchiveReader` write and read backup files.
///
/// A running member performs its writes on worker threads and receives the completions as events.
///
/// Invariants:
/// - This target makes no decisions: `WAL` decides what to write, and `Store` when to checkpoint.
/// - A file name is durable only once its directory is synced, so that follows every create, rename
///   and unlink before anything relies on it.
/// - A failed sync is fatal: the kernel may have dropped the data and will not report the error
///   again. The file is abandoned and the member stops. Only "no space" may be retried.
/// - The data directory is locked for the lifetime of the process.
///
/// Imports: `WAL`, `MVCC`, `Archive`, `Passwords` (to encrypt backups), `Base`, `CLMDB`, `CLinux`,
/// Glibc, Synchronization. Never: the event loop, sockets, threads of its own.
package enum Disk {}
