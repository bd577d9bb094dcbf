import Backups
import ObjectStorage

/// What is wrong with the way these bytes are read as an address, a name and a server's response.
func storageComplaint(_ bytes: [UInt8]) -> String? {
    let text = String(decoding: bytes, as: UTF8.self)
    if let name = BackupName(text), Array(name.description.utf8) != bytes {
        return "a name changes: \(name)"
    }
    if let listing = try? BucketListing(bytes), listing.objects.contains(where: { $0.size < 0 }) {
        return "a size is negative"
    }
    let refusal = BucketRefusal(status: 403, body: bytes).failure.description
    guard refusal.utf8.count < 200, refusal.utf8.allSatisfy({ (0x20..<0x7F).contains($0) }) else {
        return "a server's text is repeated: \(refusal)"
    }
    let lines = text.split(separator: "\n").map(String.init)
    let variables: [String: String?] = [
        "AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret",
        "AWS_ENDPOINT_URL": lines.dropFirst().first, "AWS_REGION": lines.dropFirst(2).first,
    ]
    guard let location = try? StorageLocation(lines.first ?? "", variable: { variables[$0] ?? nil })
    else { return nil }
    guard (try? StorageLocation(location.json)) == location else { return "\(location) changes" }
    guard case .bucket(let bucket) = location else { return nil }
    let url = bucket.listingURL(
        prefix: "store-", from: (try? BucketListing(bytes))?.next ?? .token(text))
    let isPlain = url.utf8.allSatisfy { (0x21..<0x7F).contains($0) && !"@#".utf8.contains($0) }
    return isPlain && url.count(where: { $0 == "?" }) == 1 ? nil : "a URL is malformed: \(url)"
}
