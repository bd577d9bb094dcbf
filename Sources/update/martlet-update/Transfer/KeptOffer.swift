import Daemon
import Omaha

/// The server's last offer, on the state partition. Nebraska does not repeat an offer once its download
/// has begun. Every method blocks.
enum KeptOffer {
    /// Nil if the file is missing or damaged.
    static var response: OmahaResponse? {
        try? OmahaResponse(parsing: SmallFile.read(Paths.offer, limit: Omaha.messageLimit))
    }

    /// Only root may read the file, because a URL may hold a secret. If it cannot be written, an older
    /// offer must not stand in for this one.
    static func save(_ document: [UInt8]) {
        do {
            try SmallFile.replace(Paths.offer, document, mode: 0o600)
        } catch {
            try? SmallFile.remove(Paths.offer)
        }
    }
}
