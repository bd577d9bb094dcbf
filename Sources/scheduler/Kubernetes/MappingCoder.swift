internal import Base
internal import UnitFiles
internal import YAML

/// A part of a manifest. `fill` lists its fields once, for both decoding and encoding.
protocol ManifestPart: Equatable, Sendable {
    init()
    mutating func fill(_ coder: inout MappingCoder)
}

/// Decodes or encodes one YAML mapping of a manifest. When decoding, `fill` takes the values out;
/// when encoding, it puts them in. Both directions therefore use the same field names, and a field
/// that nothing takes is rejected.
struct MappingCoder {
    let isReading: Bool
    private let path: String
    private var entries: [YAML.Entry] = []
    private var isTaken: [Bool] = []
    private var names: [String] = []
    private(set) var faults: [UnitFault] = []
    /// Warnings about fields that have no effect.
    private(set) var warnings: [UnitFault] = []

    /// Creates an encoder.
    private init() {
        isReading = false
        path = ""
    }

    private init(_ yaml: YAML, _ path: String) {
        isReading = true
        self.path = path
        guard case .map(let entries) = yaml.content else {
            faults.append(
                UnitFault("\(MappingCoder.quoted(path)) must be a mapping", line: yaml.line))
            return
        }
        self.entries = entries
        isTaken = Array(repeating: false, count: entries.count)
    }

    private static func quoted(_ path: String) -> String {
        path.isEmpty ? "the manifest" : "'\(path)'"
    }

    /// Decodes a value and collects all errors.
    static func read<Value: ManifestPart>(_ yaml: YAML, _ path: String = "") -> (
        value: Value, form: MappingCoder
    ) {
        var coder = MappingCoder(yaml, path)
        var value = Value()
        value.fill(&coder)
        coder.rejectUnused()
        return (value, coder)
    }

    static func write<Value: ManifestPart>(_ value: Value) -> YAML {
        var coder = MappingCoder()
        var value = value
        value.fill(&coder)
        return .map(coder.entries)
    }

    private mutating func rejectUnused() {
        for (place, entry) in entries.enumerated() where !isTaken[place] && !entry.value.isNothing {
            if let reason = IgnoredFields.reason(entry) {
                if !reason.isEmpty {
                    warn("'\(here(entry.key))' is ignored: \(reason)", entry.line)
                }
                continue
            }
            let advice =
                UnsupportedFieldHints.byField[entry.key].map { ": \($0)" }
                ?? Suggestion.question(entry.key, among: names)
            reject("'\(here(entry.key))' is not supported\(advice)", entry.line)
        }
    }

    mutating func reject(_ message: String, _ line: Int) {
        if faults.count < Limits.faults { faults.append(UnitFault(message, line: line)) }
    }

    mutating func warn(_ message: String, _ line: Int) {
        if warnings.count < Limits.faults { warnings.append(UnitFault(message, line: line)) }
    }

    /// The field as it is written, without taking it.
    func peek(_ name: String) -> YAML? { entries.first { $0.key == name }?.value }

    /// Rejects the whole mapping with one error, without reporting its fields.
    mutating func rejectMapping(_ message: String, _ line: Int) {
        isTaken = isTaken.map { _ in true }
        reject(message, line)
    }

    private func here(_ name: String) -> String { path.isEmpty ? name : "\(path).\(name)" }

    /// Nil if the field is missing or null.
    private mutating func take(_ name: String) -> YAML? {
        names.append(name)
        guard let place = entries.firstIndex(where: { $0.key == name }) else { return nil }
        isTaken[place] = true
        return entries[place].value.isNothing ? nil : entries[place].value
    }

    private mutating func put(_ name: String, _ value: YAML) {
        entries.append(YAML.Entry(name, value))
    }

    private mutating func merge(_ coder: MappingCoder) {
        for fault in coder.faults { reject(fault.message, fault.line) }
        warnings += coder.warnings
    }

    // MARK: Fields

    mutating func one<Value: Scalar>(_ name: String, _ value: inout Value?, isIdle: Bool = false) {
        guard isReading else {
            if let value { put(name, value.yaml) }
            return
        }
        guard let found = take(name) else { return }
        value = Value(found)
        if value == nil { reject("'\(here(name))' must be \(Value.kind)", found.line) }
        if isIdle {
            warnings.append(
                UnitFault(
                    "'\(here(name))' has no effect; it is preserved for export", line: found.line))
        }
    }

    /// A field with a fixed set of values. `usual` is the default, which is not encoded.
    mutating func choice(
        _ name: String, _ value: inout String?, _ words: [String], usual: String? = nil
    ) {
        let line = entries.first { $0.key == name }?.line ?? 0
        one(name, &value)
        guard isReading, let word = value else { return }
        if !words.contains(word) {
            reject(
                "unsupported value '\(word)' for '\(here(name))': expected one of "
                    + "\(words.filter { !$0.isEmpty }.joined(separator: ", "))", line)
        }
        if word == usual { value = nil }
    }

    /// A boolean that defaults to false.
    mutating func flag(_ name: String, _ value: inout Bool?) {
        one(name, &value)
        if value == false { value = nil }
    }

    mutating func requiredField(_ name: String, _ value: inout String) {
        var found: String? = isReading ? nil : value
        let before = faults.count
        one(name, &found)
        guard isReading else { return }
        value = found ?? ""
        if value.isEmpty, faults.count == before {
            reject("'\(here(name))' is missing", line(name))
        }
    }

    mutating func many<Value: Scalar>(_ name: String, _ values: inout [Value]) {
        guard isReading else {
            if !values.isEmpty { put(name, .list(values.map(\.yaml))) }
            return
        }
        for (place, item) in items(name).enumerated() {
            if let value = Value(item) {
                values.append(value)
            } else {
                reject("'\(here(name))[\(place)]' must be \(Value.kind)", item.line)
            }
        }
    }

    private mutating func items(_ name: String) -> [YAML] {
        guard let found = take(name) else { return [] }
        guard case .list(let items) = found.content else {
            reject("'\(here(name))' must be a list", found.line)
            return []
        }
        return items
    }

    /// A mapping of strings.
    mutating func pairs(_ name: String, _ pairs: inout [Pair]) {
        guard isReading else {
            if !pairs.isEmpty {
                put(name, .map(pairs.map { YAML.Entry($0.name, .text($0.value)) }))
            }
            return
        }
        guard let found = take(name) else { return }
        guard case .map(let entries) = found.content else {
            return reject("'\(here(name))' must be a mapping", found.line)
        }
        for entry in entries {
            if entry.key.isEmpty || entry.key.utf8.contains(UInt8(ascii: "=")) {
                reject(
                    "invalid key '\(entry.key)' in '\(here(name))': expected a name without '='",
                    entry.line)
            } else if let text = String(entry.value) {
                pairs.append(Pair(entry.key, text))
            } else {
                reject("'\(here(name)).\(entry.key)' must be \(String.kind)", entry.line)
            }
        }
    }

    /// A nested part that is omitted when it is empty.
    mutating func part<Value: ManifestPart>(_ name: String, _ value: inout Value) {
        var found: Value? = value == Value() ? nil : value
        optional(name, &found)
        if isReading { value = found ?? Value() }
    }

    /// A nested part whose presence matters, as with `emptyDir: {}`.
    mutating func optional<Value: ManifestPart>(_ name: String, _ value: inout Value?) {
        guard isReading else {
            if let value { put(name, MappingCoder.write(value)) }
            return
        }
        guard let found = take(name) else { return }
        let (read, coder): (Value, MappingCoder) = MappingCoder.read(found, here(name))
        value = read
        merge(coder)
    }

    mutating func parts<Value: ManifestPart>(_ name: String, _ values: inout [Value]) {
        guard isReading else {
            if !values.isEmpty { put(name, .list(values.map { MappingCoder.write($0) })) }
            return
        }
        for (place, item) in items(name).enumerated() {
            let (read, coder): (Value, MappingCoder) = MappingCoder.read(
                item, "\(here(name))[\(place)]")
            values.append(read)
            merge(coder)
        }
    }

    /// The line of a field, for errors that are found later.
    func line(_ name: String) -> Int {
        entries.first { $0.key == name }?.line ?? entries.first?.line ?? 0
    }
}

/// What to do instead, for fields that are not supported.
enum UnsupportedFieldHints {
    static let byField = [
        "ephemeralContainers": "use 'podman exec' instead",
        "projected": "use a 'secret' or 'configMap' volume for each source",
        "externalName": "use the external name itself",
        "downwardAPI": "use 'env' with 'fieldRef'",
        "nfs": "mount it with a separate unit and use 'hostPath'",
        "csi": "mount it with a separate unit and use 'hostPath'",
        "awsElasticBlockStore": "mount it with a separate unit and use 'hostPath'",
        "gcePersistentDisk": "mount it with a separate unit and use 'hostPath'",
        "timeZone": "schedules are always in UTC",
    ]
}
