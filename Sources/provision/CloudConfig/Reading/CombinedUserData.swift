internal import Base

/// Makes one user data of several. Each keeps its text, and later ones take precedence.
package enum CombinedUserData {
    package static func message(of texts: [[UInt8]]) throws(Diagnostic) -> [UInt8] {
        var parts: [UInt8] = []
        let boundary = "martlet-\(Hex.id(Hash64.of(texts.flatMap { $0 })))"
        for text in texts {
            parts += "--\(boundary)\n".utf8
            parts += part(UserData.withoutByteOrderMark(try UserData.decompressed(text))) + [0x0A]
        }
        let head = "Content-Type: multipart/mixed; boundary=\"\(boundary)\"\nMIME-Version: 1.0\n\n"
        return Array(head.utf8) + parts + Array("--\(boundary)--\n".utf8)
    }

    private static func part(_ text: [UInt8]) -> [UInt8] {
        guard !MIMEPart.isMessage(text) else { return text }
        let type = text.starts(with: "#!".utf8) ? "text/x-shellscript" : "text/cloud-config"
        return Array("Content-Type: \(type)\n\n".utf8) + text
    }
}
