internal import Daemon

/// One pass of rsync over one volume.
struct Rsync {
    let scan: TreeScan
    /// The files may change meanwhile.
    let isLive: Bool
    /// Bytes a second; 0 for no limit.
    var rate: UInt64 = 0
    /// It gets the bytes of files that the pass has gone through.
    var onProgress: (UInt64) -> Void = { _ in }
    private let source: String

    init(from source: String, _ scan: TreeScan, isLive: Bool) {
        (self.source, self.scan, self.isLive) = (source, scan, isLive)
    }

    /// A database's page, unless the checksums of the largest file would take too much memory.
    private var blockSize: Int {
        [8, 16, 32, 64].map { $0 << 10 }.first { scan.largest / $0 <= 1 << 18 } ?? 128 << 10
    }

    /// rsync sends holes as zeros, and the search for them costs half of its time.
    private var options: [String] {
        [
            "--archive", "--hard-links", "--acls", "--xattrs", "--numeric-ids", "--one-file-system",
            "--delete-before", "--inplace", "--no-whole-file", "--modify-window=-1",
            "--block-size=\(blockSize)", "--timeout=\(Limits.silence)", "--info=progress2,stats2",
            "--no-human-readable",
        ] + (scan.hasHoles ? ["--sparse", "--compress", "--compress-level=1"] : [])
            + (rate > 0 ? ["--bwlimit=\(min(max(1, rate / 1_024), 1 << 30))"] : [])
    }

    /// Returns the bytes that it has sent and received. The codes 23 and 24 are for files that have
    /// shrunk or vanished; a lasting cause of 23 fails the last pass.
    @discardableResult
    func run(to destination: [String]) throws -> UInt64 {
        let tool = try Tool(["rsync"] + options + [source + "/"] + destination)
        var (rest, total) = ([UInt8](), UInt64(0))
        while let bytes = try tool.output?.read(limit: 4_096), !bytes.isEmpty {
            var lines = (rest + bytes).split(omittingEmptySubsequences: false) {
                $0 == 0x0A || $0 == 0x0D
            }
            rest = Array(lines.removeLast().suffix(4_096))
            for line in lines {
                let words = String(decoding: line, as: UTF8.self).split(separator: " ")
                if let done = words.first.flatMap({ UInt64($0) }) { onProgress(done) }
                if words.starts(with: ["Total", "bytes"]) { total &+= UInt64(words.last!) ?? 0 }
            }
        }
        try tool.finish(accepting: isLive ? [0, 23, 24] : [0])
        return total
    }
}
