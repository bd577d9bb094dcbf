package import Base

package struct TimelineEvent: Equatable, Sendable {
    package enum Kind: String, CaseIterable, Sendable {
        case request, machine, update, configuration, placement, unit, health
    }

    /// Of a deployment. The units of the first are those that it changes.
    package enum Stage: String, Sendable {
        case began, failed, ended
    }

    /// Milliseconds since 1970.
    package var time: Int64
    package var kind: Kind
    package var text: String
    package var machine = ""
    package var units: [String] = []
    /// Who asked; only for a `request`.
    package var user = ""
    package var isWarning = false
    /// The project that a request or a stage of a deployment is about.
    package var project = ""
    package var stage: Stage?

    private static let textLength = 600
    private static let unitCount = 64

    package init(
        _ kind: Kind, _ text: String, machine: String = "", units: [String] = [], at time: Instant
    ) {
        self.time = Int64(time.nanoseconds / 1_000_000)
        self.kind = kind
        self.text = String(text.unicodeScalars.prefix(TimelineEvent.textLength))
        self.machine = machine
        self.units = Array(units.prefix(TimelineEvent.unitCount))
    }

    /// Nil for anything that is not an event of a known kind.
    package init?(decoding bytes: [UInt8]) {
        guard let json = try? JSON(parsing: bytes), let time = json["time_ms"]?.integer, time >= 0,
            let kind = json["kind"]?.text.flatMap(Kind.init(rawValue:))
        else { return nil }
        (self.time, self.kind) = (time, kind)
        text = json["text"]?.text ?? ""
        machine = json["machine"]?.text ?? ""
        units = json["units"]?.items?.compactMap(\.text) ?? []
        user = json["user"]?.text ?? ""
        isWarning = json["warning"]?.isTrue == true
        project = json["project"]?.text ?? ""
        stage = json["stage"]?.text.flatMap(Stage.init)
    }

    package var json: JSON {
        .object([
            .init("time_ms", .integer(time)), .init("kind", .string(kind.rawValue)),
            .init("machine", .string(machine)), .init("units", .array(units.map(JSON.string))),
            .init("user", .string(user)), .init("text", .string(text)),
            .init("warning", .bool(isWarning)), .init("project", .string(project)),
            .init("stage", stage.map { .string($0.rawValue) } ?? .null),
        ])
    }

    /// Whether it is about this namespace, and names no unit of another.
    package func concerns(only namespace: String) -> Bool {
        (project == namespace || !units.isEmpty)
            && units.allSatisfy { $0.hasPrefix(namespace + ":") }
    }

    package var encoded: [UInt8] { Array(json.line.utf8) }

    /// `salt` tells the events of one revision apart.
    package static func key(revision: Int64, salt: UInt64) -> [UInt8] {
        Timeline.prefix + Array("\(Hex.id(revision))-\(Hex.id(salt))".utf8)
    }
}
