import Base

enum Limits {
    static let connections = 512
    /// Requests that wait for the disk; more are refused. It bounds the memory of an upload.
    static let queuedRequests = 8
    /// An installation that receives nothing for this long is abandoned.
    static let uploadStall = Instant.Span.seconds(120)
    /// Between attempts to load the certificate and to open the TLS port.
    static let listenRetry = Instant.Span.seconds(1)
    static let healthInterval = Instant.Span.seconds(1)
    static let healthTimeout = Instant.Span.seconds(10)
    /// Between two questions for the cluster version, and how long one may take.
    static let memberPoll = Instant.Span.seconds(5)
    static let memberTimeout = Instant.Span.seconds(2)
    /// Characters of a daemon's answer that are kept as the reason of a failure.
    static let reasonLength = 300
    /// Between attempts to fall back, if systemd refuses the reboot.
    static let rebootRetry = Instant.Span.seconds(10)
    /// Of boot entries, keys and os-release.
    static let smallFile = 64 << 10
    static let stateFile = 1 << 20
    static let loader = 4 << 20
    /// Bytes that are read or written at a time; fewer from the cache, because a delta expands them.
    static let block = 1 << 20
    static let cacheBlock = 64 << 10
    /// Bytes that paced work reads or writes at a time. Another program's sync waits behind them.
    static let slice = 128 << 10
    /// Paced work pauses when it has taken at least this long.
    static let shortestWork = Instant.Span(nanoseconds: 200_000)
    /// Between two readings of the IO pressure.
    static let pressurePoll = Instant.Span.seconds(1)
    /// Bytes of a slot after which an installation saves its progress. A paced one saves less often,
    /// because that commits the journal of the store's file system.
    static let checkpoint = 16 << 20
    static let pacedCheckpoint = 64 << 20
    /// Free space that the cache leaves to the store and the applications.
    static let stateReserve = 128 << 20
    /// Machines that are asked for one bundle or one probe.
    static let peerAttempts = 5
    static let peerTimeout = Instant.Span.seconds(30)
    static let probedInstances = 256
    static let probeTimeout = Instant.Span.seconds(3)
    /// Between two readings of the release keys, of which the cluster's depends on its CA.
    static let keyReading = Instant.Span.seconds(20)
    /// Between two writes of one key.
    static let writeInterval = Instant.Span.milliseconds(100)
    /// Of a failed boot's journal.
    static let logLines = 64
    /// Events that one step of the agent can add to its history.
    static let loggedEvents = 4
    /// O_DIRECT needs buffers and sizes aligned to the device's sectors.
    static let sectorAlignment = 4096
}

/// Where the image keeps what this daemon reads and writes.
enum Paths {
    static let runningSlot = "/run/martlet-boot/slot"
    static let osRelease = "/usr/lib/os-release"
    static let releaseKeys = "/usr/lib/martlet/release-keys"
    /// Those of the machine's owner, from the cloud-config.
    static let ownReleaseKeys = "/etc/martlet/release-keys"
    static let esp = "/efi"
    static let entries = esp + "/loader/entries"
    static let grub = esp + "/grub"
    static let triesPrefix = grub + "/tries-"
    static let commandLine = "/proc/cmdline"
    static let kernelArguments = "/etc/martlet/kernel-arguments"
    static let slotPrefix = "/dev/disk/by-partlabel/martlet-root-"
    static let workerMarker = "/etc/martlet/worker"
    static let storeSocket = "/run/martlet/store.sock"
    static let failure = "/var/lib/martlet/update/failure.json"
    static let journal = "/var/lib/martlet/update/journal"
    static let offer = "/var/lib/martlet/update/offer"
    static let progress = "/var/lib/martlet/update/progress"
    static let cache = "/var/lib/martlet/update/bundles"
    static let loader = esp + "/EFI/BOOT/BOOTX64.EFI"
    static let newLoader = esp + "/EFI/BOOT/BOOTX64.NEW"
    static let shippedLoader = "/usr/lib/systemd/boot/efi/systemd-bootx64.efi"
    static let trialStart = "/run/martlet-update/trial-start"
}
