/// Integration with systemd and the host: notifications, logging, config files, certificate files
/// and shutdown signals.
///
/// Entry points: `Activation` (socket activation), `Notify` and `Watchdog` (sd_notify), `Log`
/// (the journal), `ConfigFile`, `CertificateReloader` and `ShutdownSignals`. `DaemonMain` combines
/// them into a daemon. `Subprocess` and `Systemctl` run other programs. `ProcessExit` ends a
/// program that has worker threads. `FileDescriptor` is an open file or directory, `AtomicFile`
/// replaces a file, and `SmallFile` does both by path.
///
/// Invariants:
/// - systemd is optional. Without it, notifications are no-ops and logs are plain lines.
/// - A log entry is one datagram or one line, whatever text it contains.
/// - Notifications and the journal socket never block the loop. A notification that finds systemd's
///   queue full is sent again. Lost log entries are counted, and the count is added to the next
///   entry.
/// - A config file is accepted or rejected as a whole, and all its errors are reported together.
///
/// sd_notify(3), sd_listen_fds(3) and the journal's native protocol are implemented here,
/// because they are small and documented as stable. libsystemd would add five libraries
/// (gcrypt, lzma, lz4, zstd, cap) and several megabytes to each daemon; only `SystemdBus` uses
/// it.
///
/// Imports: `CLinux`, `EventLoop`, `TLS`, `Base`, the C library. Never: cluster knowledge,
/// `CUV`.
