package import Base

/// What makes bytes unreadable, and every change of them known, to all who lack a secret.
///
/// Picture letters that go out in numbered envelopes, sealed with a signet that was cut for this one post
/// and is never used again. Whoever has the secret can cut the signet anew from what stands on the bag;
/// others can neither read nor forge, swap or leave out an envelope, and the last one says that it is.
///
///     head      magic 8 "MRTLSEAL", format 4, log2 of scrypt's N 4, salt 32, proof 12, checksum 4
///     piece     65,536 bytes, sealed, and their tag of 16; the last one has 1 to 65,536
///
/// Numbers are little endian; the checksum is the CRC-32C of all before. scrypt (RFC 7914; r 8, p 1) makes
/// 44 bytes of the secret and the salt: the key, and the proof by which a wrong secret is known at once.
/// Pieces are sealed with AES-256-GCM. The nonce is the piece's number, 8 bytes, then three zeros and a 1 for
/// the last piece, a 0 for the others (the STREAM construction). The salt is drawn anew for every row of
/// pieces, so no key ever meets a nonce twice.
package struct Seal: Equatable, Sendable {
    package enum Fault: Error, Equatable, Sendable {
        case newerFormat(UInt32)
        case badHead
        /// It was sealed with another.
        case otherSecret
    }

    package static let headBytes = 64
    package static let contentBytes = 64 << 10
    package static let tagBytes = 16
    /// Of a piece that is not the last.
    package static let pieceBytes = contentBytes + tagBytes

    private static let magic: UInt64 = 0x4C41_4553_4C54_524D  // "MRTLSEAL"
    private static let format: UInt32 = 1
    /// 64 MiB of memory and a fifth of a second for each guess.
    package static let usualCost: UInt8 = 16

    /// What goes before the pieces.
    package let head: [UInt8]
    private let key: [UInt8]

    /// A new one; nil when there is no memory or no randomness for it.
    package init?(secret: [UInt8], cost: UInt8 = Seal.usualCost) {
        guard let salt = Crypto.random(Limits.sealSalt),
            let derived = Seal.derive(secret, salt, cost)
        else { return nil }
        var head: [UInt8] = []
        head.append(little: Seal.magic)
        head.append(little: Seal.format)
        head.append(little: UInt32(cost))
        head += salt + derived.proof
        head.append(little: CRC32C.of(head))
        self.head = head
        key = derived.key
    }

    /// Whether bytes begin as what is sealed does.
    package static func isHead(_ bytes: Bytes) -> Bool {
        bytes.count >= 8 && bytes.little(UInt64.self, at: 0) == magic
    }

    /// The one of a head.
    package init(head: Bytes, secret: [UInt8]) throws(Fault) {
        guard Seal.isHead(head), head.count >= Seal.headBytes else { throw .badHead }
        let head = head.extracting(0..<Seal.headBytes)
        let checksum = head.little(UInt32.self, at: Seal.headBytes - 4)
        guard CRC32C.of(head.extracting(0..<Seal.headBytes - 4)) == checksum else { throw .badHead }
        let format = head.little(UInt32.self, at: 8)
        guard format <= Seal.format else { throw .newerFormat(format) }
        let salt = head.extracting(16..<16 + Limits.sealSalt).array
        let cost = head.little(UInt32.self, at: 12)
        guard (1...UInt32(Limits.logN)).contains(cost),
            let derived = Seal.derive(secret, salt, UInt8(cost))
        else { throw .badHead }
        let proof = head.extracting(16 + Limits.sealSalt..<Seal.headBytes - 4).array
        guard Crypto.equal(derived.proof, proof) else { throw .otherSecret }
        self.head = head.array
        key = derived.key
    }

    private static func derive(
        _ secret: [UInt8], _ salt: [UInt8], _ cost: UInt8
    ) -> (key: [UInt8], proof: [UInt8])? {
        let cost = Verifier.Cost(logN: cost, r: 8, p: 1)
        let count = Limits.sealKey + Limits.sealProof
        return Crypto.derive(secret, salt, cost, count: count).map {
            (Array($0[..<Limits.sealKey]), Array($0[Limits.sealKey...]))
        }
    }

    /// The sealed piece of this number. No number may be given to two contents.
    package func close(_ content: Bytes, number: UInt64, isLast: Bool) -> [UInt8] {
        precondition((1...Seal.contentBytes).contains(content.count), "a piece out of size")
        precondition(isLast || content.count == Seal.contentBytes, "only the last may be shorter")
        return Crypto.seal(content, key: key, nonce: Seal.nonce(number, isLast))
    }

    /// What is in a piece; nil when it was altered, or is not the piece of this number and place.
    package func open(_ piece: Bytes, number: UInt64, isLast: Bool) -> [UInt8]? {
        guard piece.count > Seal.tagBytes, piece.count <= Seal.pieceBytes else { return nil }
        return Crypto.open(piece, key: key, nonce: Seal.nonce(number, isLast))
    }

    private static func nonce(_ number: UInt64, _ isLast: Bool) -> [UInt8] {
        var nonce: [UInt8] = []
        nonce.append(little: number)
        return nonce + [0, 0, 0, isLast ? 1 : 0]
    }
}
