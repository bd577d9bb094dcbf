import Base
import ImageFormat
import ReleaseBundle
import Wire

func digest(_ bytes: [UInt8]) -> String { "sha256:" + SHA256.of(bytes) }

/// One entry of a tar archive. `size` replaces the header's field.
func tarEntry(
    _ path: String, _ content: [UInt8] = [], type: Character = "0", target: String = "",
    size: [UInt8]? = nil
) -> [UInt8] {
    var header = [UInt8](repeating: 0, count: 512)
    func set(_ offset: Int, _ bytes: some Collection<UInt8>) {
        header.replaceSubrange(offset..<offset + bytes.count, with: bytes)
    }
    set(0, path.utf8.prefix(100))
    set(124, size ?? Array(String(content.count, radix: 8).utf8))
    set(156, String(type).utf8)
    set(157, target.utf8.prefix(100))
    return withChecksum(header) + content
        + repeatElement(0, count: (512 - content.count % 512) % 512)
}

private func withChecksum(_ header: [UInt8]) -> [UInt8] {
    var header = header
    header.replaceSubrange(148..<156, with: repeatElement(0x20, count: 8))
    let sum = Array(String(header.reduce(0) { $0 + Int($1) }, radix: 8).utf8)
    header.replaceSubrange(148..<148 + sum.count, with: sum)
    return header
}

/// Builds an archive from lines, so that a fuzzer need not find digests. A line is "PATH=CONTENT",
/// "PATH>TARGET" for a link, or the content of a blob. "@N" is the digest of line N's content, "#N"
/// its size, and "&N" its path.
func archive(lines text: [UInt8]) -> [UInt8] {
    var (tar, files) = ([UInt8](), [(digest: String, size: Int, path: String)]())
    for line in text.split(separator: 0x0A).prefix(10) {
        var line = String(decoding: line, as: UTF8.self)
        for (number, file) in files.enumerated() where line.utf8.count < 8_192 {
            line = line.replacing("@\(number)", with: file.digest)
                .replacing("#\(number)", with: String(file.size))
                .replacing("&\(number)", with: file.path)
        }
        let mark = line.firstIndex { "=>".contains($0) }
        let rest = mark.map { String(line[$0...].dropFirst()) } ?? line
        let content = Array(rest.utf8)
        let path = mark.map { String(line[..<$0]) } ?? "blobs/sha256/" + SHA256.of(content)
        let isLink = mark.map { line[$0] } == ">"
        tar += isLink ? tarEntry(path, type: "2", target: rest) : tarEntry(path, content)
        files.append((digest(content), content.count, path))
    }
    return tar
}

/// Any input is refused with one line, or yields images whose blobs are all there and intact.
func imageViolation(_ bytes: [UInt8]) -> String? {
    let repaired = stride(from: 0, to: bytes.count - 511, by: 512).flatMap { offset in
        let block = Array(bytes[offset..<offset + 512])
        return block[257...].starts(with: "ustar".utf8) ? withChecksum(block) : block
    }
    return [bytes, repaired, archive(lines: bytes)].lazy.compactMap(archiveViolation).first
        ?? streamViolation(bytes)
}

private func archiveViolation(_ bytes: [UInt8]) -> String? {
    let archive: ImageArchive
    do { archive = try ImageArchive(ByteSource(bytes)) } catch {
        let isOneLine = !error.description.unicodeScalars.contains(where: TerminalText.isControl)
        return isOneLine ? nil : "an error has a control character"
    }
    for image in archive.images.map(\.content) {
        guard !image.platforms.isEmpty else { return "an image has no platform" }
        let blobs = image.platforms.flatMap {
            [$0.manifest, $0.config] + $0.layers.map(Optional.some)
        }
        for blob in blobs + (image.index.map { [$0] } ?? []) {
            guard let blob, let content = try? archive.blobs[blob.sha256]?.read(at: 0, limit: .max),
                content.count == blob.size, SHA256.of(content) == Hex.text(blob.sha256)
            else { return "a blob is missing or has another content" }
        }
    }
    return nil
}

private func streamViolation(_ bytes: [UInt8]) -> String? {
    var (output, limit) = ([UInt8](), 1 << 20)
    _ = BlobDecoder(sha256: [], limit: UInt64(limit)).decode(bytes) { output += $0 }
    guard output.count <= limit else { return "a stream has exceeded its limit" }
    (output, limit) = ([], bytes.count)
    let stream = BlobEncoder().encode(bytes, isLast: true)
    let isIntact = BlobDecoder(sha256: [], limit: UInt64(limit)).decode(stream) { output += $0 }
    return isIntact && output == bytes ? nil : "a blob does not survive its stream"
}
