internal import Base
internal import Glibc
internal import Passwords

/// The secret by which backups are sealed, and opened again.
package final class BackupKey {
    private let secret: [UInt8]
    /// To make a seal takes long on purpose, and a backup is opened more than once.
    private var known: [Seal] = []

    /// Also tried when a backup is opened.
    private let alternative: BackupKey?

    package init(_ secret: [UInt8], or alternative: BackupKey? = nil) {
        self.secret = secret
        self.alternative = alternative
    }

    /// A new one for each file that is begun.
    fileprivate func seal(for path: String) throws(DiskFailure) -> Seal {
        guard let seal = Seal(secret: secret) else { throw .of("seal", path, ENOMEM) }
        return seal
    }

    fileprivate func seal(of head: [UInt8]) throws(SealFault) -> Seal {
        if let seal = known.first(where: { $0.head == head }) { return seal }
        do throws(Seal.Fault) {
            let seal = try Seal(head: head.span, secret: secret)
            known.append(seal)
            return seal
        } catch {
            switch error {
            case .newerFormat(let format): throw .newerFormat(format)
            case .badHead: throw .badHead
            case .otherSecret:
                guard let alternative else { throw .otherKey }
                return try alternative.seal(of: head)
            }
        }
    }
}

/// Why a file cannot be opened with a key, or not without; offsets are bytes from the file's start.
package enum SealFault: Error, Equatable, Sendable {
    case needsKey
    /// A key was given, and the file is not sealed.
    case isPlain
    case otherKey
    case newerFormat(UInt32)
    case badHead
    case altered(at: Int)
    /// What is there is whole, but more came behind it.
    case cut(at: Int)
    case excess(at: Int)
}

extension SealFault: CustomStringConvertible {
    /// What follows "'FILE': " for people.
    package var description: String {
        switch self {
        case .needsKey: "it is encrypted. Pass its key file with --decrypt"
        case .isPlain:
            "a key was given, but the file is not encrypted, so it cannot be authenticated. If you "
                + "trust it, omit the key"
        case .otherKey: "it is encrypted with a different key"
        case .newerFormat(let format):
            "it was encrypted by a newer version (format \(format)); install that version"
        case .badHead: "its encryption header is corrupt (byte 0)"
        case .altered(let offset): "it was modified, corrupted or truncated (byte \(offset))"
        case .cut(let offset): "it is truncated (byte \(offset))"
        case .excess(let offset): "it has trailing data (byte \(offset))"
        }
    }
}

/// A sealed file in the making. What is added last is held back: it may be the end.
struct SealedWriting {
    private let seal: Seal
    private var rest: [UInt8] = []
    private var number: UInt64 = 0

    init(_ path: String, _ key: BackupKey) throws(DiskFailure) { seal = try key.seal(for: path) }

    /// The file's first bytes.
    var head: [UInt8] { seal.head }

    /// What belongs at the end of the file now.
    mutating func add(_ bytes: Bytes) -> [UInt8] {
        var sealed: [UInt8] = []
        var place = 0
        while rest.count + bytes.count - place > Seal.contentBytes {
            let end = place + Seal.contentBytes - rest.count
            rest.append(bytes.extracting(place..<end))
            place = end
            sealed += close(isLast: false)
        }
        rest.append(bytes.extracting(place...))
        return sealed
    }

    mutating func end() -> [UInt8] { close(isLast: true) }

    private mutating func close(isLast: Bool) -> [UInt8] {
        defer {
            rest.removeAll(keepingCapacity: true)
            number += 1
        }
        return seal.close(rest.span, number: number, isLast: isLast)
    }
}

/// A sealed file, read as what was sealed.
struct SealedReading {
    private let seal: Seal
    /// Bytes of the file.
    private let size: Int
    private var number = -1
    private var content: [UInt8] = []

    /// Nil for a file that is not sealed, when no key was given.
    init?(
        _ file: borrowing Descriptor, size: Int, _ path: String, _ key: BackupKey?
    ) throws(ArchiveReader.Failure) {
        let head = try SealedReading.read(0..<Seal.headBytes, file)
        guard Seal.isHead(head.span) else {
            guard key == nil else { throw .sealed(path, .isPlain) }
            return nil
        }
        guard let key else { throw .sealed(path, .needsKey) }
        do throws(SealFault) { seal = try key.seal(of: head) } catch { throw .sealed(path, error) }
        self.size = size
    }

    /// These bytes of what was sealed, or as many as there are.
    mutating func read(
        _ range: Range<Int>, from file: borrowing Descriptor, _ path: String
    ) throws(ArchiveReader.Failure) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(range.count)
        while bytes.count < range.count {
            let place = range.lowerBound + bytes.count
            try load(place / Seal.contentBytes, file, path)
            let start = place % Seal.contentBytes
            let end = min(content.count, start + range.count - bytes.count)
            guard start < end else { break }
            bytes += content[start..<end]
        }
        return bytes
    }

    private mutating func load(
        _ wanted: Int, _ file: borrowing Descriptor, _ path: String
    ) throws(ArchiveReader.Failure) {
        guard wanted != number else { return }
        let start = Seal.headBytes + wanted * Seal.pieceBytes
        let end = min(size, start + Seal.pieceBytes)
        // The last piece was the last: there is nothing behind it.
        guard start < end || wanted == 0 else {
            content = []
            return
        }
        let piece = try SealedReading.read(start..<max(start, end), file)
        let isLast = end == size
        guard let opened = seal.open(piece.span, number: UInt64(wanted), isLast: isLast) else {
            throw .sealed(path, fault(of: piece, wanted, isLast, at: start))
        }
        (number, content) = (wanted, opened)
    }

    private static func read(
        _ range: Range<Int>, _ file: borrowing Descriptor
    ) throws(ArchiveReader.Failure) -> [UInt8] {
        do throws(DiskFailure) { return try file.read(range) } catch { throw .disk(error) }
    }

    /// A piece that opens in another place tells what became of those behind it.
    private func fault(of piece: [UInt8], _ number: Int, _ isLast: Bool, at start: Int) -> SealFault
    {
        guard !piece.isEmpty else { return .cut(at: start) }
        guard seal.open(piece.span, number: UInt64(number), isLast: !isLast) != nil else {
            return .altered(at: start)
        }
        return isLast ? .cut(at: size) : .excess(at: start + piece.count)
    }
}
