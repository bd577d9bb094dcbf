internal import Base
internal import CommandBase

/// A YAML file that another command reads, recognised by its top-level keys.
enum ForeignFile {
    case compose
    case kubernetes

    /// Nil for any other file. The YAML need not be valid.
    init?(_ bytes: [UInt8]) {
        let text = String(decoding: (try? TextFile.decode(bytes)) ?? bytes, as: UTF8.self)
        let keys = text.split(whereSeparator: \.isNewline).map { line in line.prefix { $0 != ":" } }
        if keys.contains("apiVersion") {
            self = .kubernetes
        } else if keys.contains("services") || keys.contains("include") {
            self = .compose
        } else {
            return nil
        }
    }

    func refusal(of path: String) -> CommandError {
        let path = path.printable
        switch self {
        case .compose:
            return .failed(
                "'\(path)' is a Compose file: run it with 'martlet compose up -f \(path)', or "
                    + "print its units with 'martlet compose convert -f \(path)'")
        case .kubernetes:
            return .failed(
                "'\(path)' is a Kubernetes manifest: run it with 'martlet unit import -f \(path)'")
        }
    }

    /// Throws if `path` has the name of a YAML file, and is one of these.
    static func refuse(at path: String) throws(CommandError) {
        guard path.hasSuffix(".yaml") || path.hasSuffix(".yml"),
            let bytes = try? Descriptor.readAll(path: path), let file = ForeignFile(bytes)
        else { return }
        throw file.refusal(of: path)
    }
}
