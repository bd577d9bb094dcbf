import Base

enum Limits {
    static let port: UInt16 = 2387
    static let connections = 64
    /// Requests that wait for the disk; more are refused. It bounds the memory of an upload.
    static let queuedRequests = 8
    /// An installation that receives nothing for this long is abandoned.
    static let uploadStall = Instant.Span.seconds(120)
    static let healthInterval = Instant.Span.seconds(1)
    static let healthTimeout = Instant.Span.seconds(10)
    /// Characters of a daemon's answer that are kept as the reason of a failure.
    static let reasonLength = 300
    /// Between attempts to fall back, if systemd refuses the reboot.
    static let rebootRetry = Instant.Span.seconds(10)
    /// Of boot entries, keys, os-release and the failure record.
    static let smallFile = 64 << 10
    static let readBackBlock = 1 << 20
    /// O_DIRECT needs buffers and sizes aligned to the device's sectors.
    static let sectorAlignment = 4096
}

/// Where the image keeps what this daemon reads and writes.
enum Paths {
    static let runningSlot = "/run/martlet-boot/slot"
    static let osRelease = "/usr/lib/os-release"
    static let releaseKeys = "/usr/lib/martlet/release-keys"
    static let esp = "/efi"
    static let entries = esp + "/loader/entries"
    static let slotPrefix = "/dev/disk/by-partlabel/martlet-root-"
    static let workerMarker = "/etc/martlet/worker"
    static let failure = "/var/lib/martlet/update/failure.json"
    static let socket = "/run/martlet-update/update.sock"
    static let trialStart = "/run/martlet-update/trial-start"
}
