import Base
import Daemon
import EventLoop
import UnitFiles

/// Converts one Quadlet file with podman's generator. systemd would run it too, but could not tell the
/// cluster why a file was refused.
struct QuadletGenerator {
    struct Failure: Error, CustomStringConvertible { var description: String }

    private static let program = "/usr/libexec/podman/quadlet"
    /// The machine's own Quadlet files, which `Network=` and `Volume=` may name.
    private static let hostFolder = "/etc/containers/systemd"
    private static let timeout = Instant.Span.seconds(5)

    let folder: String
    let isUser: Bool
    /// Not the daemon's: nothing else may run while a unit is half installed.
    private let loop = Loop()

    init(folder: String, isUser: Bool) {
        self.folder = folder
        self.isUser = isUser
    }

    func service(from submitted: String, for name: UnitName) throws -> String {
        let source = submitted + (OutputMode(UnitFile(submitted))?.settings ?? "")
        guard FileStamp(of: QuadletGenerator.program) != nil else {
            throw Failure(description: "a Quadlet file needs podman 4.4 or later on the machine")
        }
        let (input, output) = (folder + "/input", folder + "/output")
        for path in [input, output] {
            if FileStamp(of: path) != nil { try SmallFile.removeFolder(path) }
            try SmallFile.makeFolder(path)
        }
        try SmallFile.replace("\(input)/\(name.stem)\(Quadlet.suffix)", Array(source.utf8))
        let words =
            [
                "env", "QUADLET_UNIT_DIRS=\(input):\(QuadletGenerator.hostFolder)",
                QuadletGenerator.program, "-no-kmsg-log",
            ] + (isUser ? ["-user"] : []) + [output]
        let done = Subprocess(words, timeout: QuadletGenerator.timeout, on: loop)
        guard
            let bytes = try? SmallFile.read(
                "\(output)/\(name)", limit: UnitInstaller.maximumFileSize)
        else {
            let reasons = done.errors.split(separator: "quadlet-generator")
            let own = reasons.last { $0.contains("converting") && $0.contains(name.stem) }
            let reason = own.map { $0.drop { $0 != " " }.dropFirst() } ?? done.errors[...]
            throw Failure(description: "podman refuses the Quadlet file: \(reason)")
        }
        let service = QuadletWords.restore(
            String(decoding: bytes, as: UTF8.self), generatedFrom: source)
        return OneOffSupervisor.wrapping(service, generatedFrom: source)
    }
}
