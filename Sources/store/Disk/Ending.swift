internal import Base
internal import Glibc

/// How a member's process last exited.
package enum Ending: Equatable, Sendable {
    /// There was no previous run, or it left no valid status.
    case unknown
    case orderly
    /// The process was killed, or the machine went down.
    case cut
    /// The process crashed with this signal, because of a bug or disk corruption.
    case signal(Int32)
}

/// The files that record how a run ended: its exit status, and the flight recording of a crash.
/// Both are opened at startup, so that a crash handler only has to write.
package final class LifeFile: Sendable {
    /// How the previous run ended.
    package let before: Ending
    private let life: Descriptor
    private let recording: Descriptor
    private let path: String

    private static let name = "life"
    private static let dyingName = "recording.dying"
    /// The fixed size of the status, in bytes.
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

    /// Records a clean shutdown. Nothing depends on it, so errors such as a full disk are ignored.
    package func end() {
        try? life.write(LifeFile.word("stopped").span, at: 0)
        try? life.sync()
    }

    /// The descriptors to which a crash handler writes `word(for:)` and the recording.
    package var descriptors: (life: Int32, recording: Int32) { (life.number, recording.number) }
    /// The recording's path while it is being written, and once it is complete.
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
