package import Base

/// The outcome of the last attempt to apply a cloud-config. It is stored as JSON and holds no secret.
package struct ProvisionState: Equatable, Sendable {
    package static let formatVersion: Int64 = 1

    package enum Result: String, Sendable {
        /// Files are being written, or the run was killed while it wrote them.
        case applying
        /// All files are written; unit jobs have not finished.
        case starting
        case applied
        /// Written into a directory tree; the next boot completes it.
        case written
        case failed
    }

    package enum Failure: Error, Equatable {
        case damaged
        case newerFormat(Int64)
    }

    /// For example `fw_cfg opt/org.martlet/config`, or `none`.
    package var source: String
    /// RFC 3339.
    package var time: String
    package var result: Result
    package var diagnostics: [Diagnostic] = []
    /// The boot source that was seen last still has to be applied. An apply by hand clears this.
    package var isBootPending = false
    /// Where the stored cloud-config came from; nil until one was written completely.
    package var appliedSource: String?
    /// The variables that the stored cloud-config was applied with, by their environment names.
    package var variables: [String: String] = [:]

    package init(source: String, time: String, result: Result) {
        self.source = source
        self.time = time
        self.result = result
    }

    package var json: JSON {
        .object([
            .init("version", .integer(ProvisionState.formatVersion)),
            .init("source", .string(source)), .init("time", .string(time)),
            .init("result", .string(result.rawValue)),
            .init("messages", .array(diagnostics.map(\.json))),
            .init("boot_pending", .bool(isBootPending)),
            .init("applied_source", appliedSource.map(JSON.string) ?? .null),
            .init(
                "variables",
                .object(variables.sorted { $0.key < $1.key }.map { .init($0, .string($1)) })),
        ])
    }

    /// Unknown fields are ignored, so that a release can add some without a new version.
    package init(parsing bytes: [UInt8]) throws(Failure) {
        let json = try JSON(state: bytes, upTo: ProvisionState.formatVersion)
        guard let source = json["source"]?.text, let time = json["time"]?.text,
            let result = json["result"]?.text.flatMap(Result.init)
        else { throw .damaged }
        self.init(source: source, time: time, result: result)
        diagnostics = json["messages"]?.items?.compactMap(Diagnostic.init) ?? []
        isBootPending = json["boot_pending"]?.isTrue ?? false
        appliedSource = json["applied_source"]?.text
        for name in Variables.Name.allCases {
            variables[name.environment] = json["variables"]?[name.environment]?.text
        }
    }
}

extension Diagnostic {
    package var json: JSON {
        .object([
            .init("line", line == 0 ? .null : .integer(Int64(line))),
            .init("kind", .string(kind.rawValue)), .init("message", .string(message)),
        ])
    }

    package init?(_ json: JSON) {
        guard let kind = json["kind"]?.text.flatMap(Kind.init), let message = json["message"]?.text
        else { return nil }
        self.init(kind, message)
        if case .integer(let number)? = json["line"] { line = Int(number) }
    }
}
