internal import Base
internal import Glibc

/// How a member's process last exited.
package enum PreviousExit: Equatable, Sendable {
    /// There was no previous run, or it left no valid status.
    case unknown
    case clean
    /// The process was killed, or the machine went down.
    case killed
    /// The process crashed with this signal, because of a bug or disk corruption.
    case signal(Int32)
    /// systemd ended the process, because it had not reported within `WatchdogSec=`.
    case watchdog
}

/// The files that record how a run ended: its exit status, and the flight recording of a crash.
/// Both are opened at startup, so that a crash handler only has to write.
package final class ExitStatusFile: Sendable {
    /// How the previous run ended.
    package let previousExit: PreviousExit
    private let statusFile: Descriptor
    private let recording: Descriptor
    private let path: String

    private static let name = "life"
    private static let partialRecordingName = "recording.dying"
    /// The fixed size of the status, in bytes.
    package static let statusBytes = 16

    package init(_ directory: borrowing DataDirectory) throws(DiskFailure) {
        path = directory.path
        statusFile = try Descriptor(opening: "\(path)/\(ExitStatusFile.name)", O_RDWR | O_CREAT)
        previousExit = ExitStatusFile.parse(try statusFile.read(limit: ExitStatusFile.statusBytes))
        recording = try Descriptor(
            opening: "\(path)/\(ExitStatusFile.partialRecordingName)", O_RDWR | O_CREAT | O_TRUNC)
        try statusFile.write(ExitStatusFile.status("running").span, at: 0)
        try statusFile.sync()
    }

    /// Records a clean shutdown. Nothing depends on it, so errors such as a full disk are ignored.
    package func recordCleanExit() {
        try? statusFile.write(ExitStatusFile.status("stopped").span, at: 0)
        try? statusFile.sync()
    }

    /// The descriptors to which a crash handler writes `status(for:)` and the recording.
    package var descriptors: (life: Int32, recording: Int32) {
        (statusFile.number, recording.number)
    }
    /// The recording's path while it is being written, and once it is complete.
    package var partialRecordingPath: String { "\(path)/\(ExitStatusFile.partialRecordingName)" }
    package var recordingPath: String { "\(path)/\(DataDirectory.lastRecording)" }

    package static func status(for signal: Int32) -> [UInt8] { status("signal \(signal)") }

    package static var watchdogStatus: [UInt8] { status("watchdog") }

    private static func status(_ text: String) -> [UInt8] {
        Array(padded(text).utf8)
    }

    private static func padded(_ text: String) -> String {
        text + String(repeating: " ", count: statusBytes - 1 - text.utf8.count) + "\n"
    }

    private static func parse(_ bytes: [UInt8]) -> PreviousExit {
        let words = String(decoding: bytes, as: UTF8.self).split { $0 == " " || $0 == "\n" }
        switch words.first {
        case "stopped": return .clean
        case "running": return .killed
        case "watchdog": return .watchdog
        case "signal":
            guard words.count == 2, let number = Int32(words[1]) else { return .unknown }
            return .signal(number)
        default: return .unknown
        }
    }
}
