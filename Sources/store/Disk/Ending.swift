internal import Base
internal import Glibc

/// How a member's life ended.
package enum Ending: Equatable, Sendable {
    /// There was none before, or it did not say.
    case unknown
    case orderly
    /// It was killed, or the machine stopped.
    case cut
    /// It died of this signal, by its own doing: a bug, or damage on the disk.
    case signal(Int32)
}

/// What of a life is to be found in its directory afterwards: a word on how it ended, and what led to
/// it. Both files are open from the start, so that a dying program has only to write.
package final class LifeFile: Sendable {
    /// How the life before ended.
    package let before: Ending
    private let life: Descriptor
    private let recording: Descriptor
    private let path: String

    private static let name = "life"
    private static let dyingName = "recording.dying"
    /// Bytes of the word.
    package static let wordBytes = 16

    package init(_ directory: borrowing DataDirectory) throws(DiskFailure) {
        path = directory.path
        life = try Descriptor(opening: "\(path)/\(LifeFile.name)", O_RDWR | O_CREAT)
        before = LifeFile.ending(try life.read(limit: LifeFile.wordBytes))
        recording = try Descriptor(
            opening: "\(path)/\(LifeFile.dyingName)", O_RDWR | O_CREAT | O_TRUNC)
        try life.write(LifeFile.word("running").span, at: 0)
        try life.sync()
    }

    /// Who stops in order says so; nobody relies on it, so a disk that is full is no matter.
    package func end() {
        try? life.write(LifeFile.word("stopped").span, at: 0)
        try? life.sync()
    }

    /// Where a dying program writes `word(for:)`, and what led to it.
    package var descriptors: (life: Int32, recording: Int32) { (life.number, recording.number) }
    /// The recording's name until it is whole, and from then on.
    package var dyingPath: String { "\(path)/\(LifeFile.dyingName)" }
    package var recordingPath: String { "\(path)/\(DataDirectory.lastRecording)" }

    package static func word(for signal: Int32) -> [UInt8] { word("signal \(signal)") }

    private static func word(_ text: String) -> [UInt8] {
        Array(padded(text).utf8)
    }

    private static func padded(_ text: String) -> String {
        text + String(repeating: " ", count: wordBytes - 1 - text.utf8.count) + "\n"
    }

    private static func ending(_ bytes: [UInt8]) -> Ending {
        let words = String(decoding: bytes, as: UTF8.self).split { $0 == " " || $0 == "\n" }
        switch words.first {
        case "stopped": return .orderly
        case "running": return .cut
        case "signal":
            guard words.count == 2, let number = Int32(words[1]) else { return .unknown }
            return .signal(number)
        default: return .unknown
        }
    }
}
