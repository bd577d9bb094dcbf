internal import Base
internal import UnitFiles
internal import YAML

/// A part of a manifest: a table of its names, which reads it and writes it.
protocol Part: Equatable, Sendable {
    init()
    mutating func fill(_ form: inout Form)
}

/// One map of a manifest. When it is read, `fill` takes the values out of it; when it is written, `fill` puts
/// them in. So both ways have the same names, and what nobody took is refused.
struct Form {
    let isReading: Bool
    private let path: String
    private var entries: [YAML.Entry] = []
    private var isTaken: [Bool] = []
    private var names: [String] = []
    private(set) var faults: [UnitFault] = []
    /// What is kept for the way back, and does nothing here.
    private(set) var remarks: [UnitFault] = []

    /// To be written.
    private init() {
        isReading = false
        path = ""
    }

    private init(_ yaml: YAML, _ path: String) {
        isReading = true
        self.path = path
        guard case .map(let entries) = yaml.content else {
            faults.append(UnitFault("\(Form.quoted(path)) is no map", line: yaml.line))
            return
        }
        self.entries = entries
        isTaken = Array(repeating: false, count: entries.count)
    }

    private static func quoted(_ path: String) -> String {
        path.isEmpty ? "the manifest" : "'\(path)'"
    }

    /// All that is wrong is told at once.
    static func read<Value: Part>(_ yaml: YAML, _ path: String = "") -> (value: Value, form: Form) {
        var form = Form(yaml, path)
        var value = Value()
        value.fill(&form)
        form.refuseTheRest()
        return (value, form)
    }

    static func write<Value: Part>(_ value: Value) -> YAML {
        var form = Form()
        var value = value
        value.fill(&form)
        return .map(form.entries)
    }

    private mutating func refuseTheRest() {
        for (place, entry) in entries.enumerated() where !isTaken[place] && !entry.value.isNothing {
            let advice =
                Advice.words[entry.key].map { ": \($0)" }
                ?? Suggestion.question(entry.key, among: names)
            refuse("'\(here(entry.key))' is not supported\(advice)", entry.line)
        }
    }

    mutating func refuse(_ message: String, _ line: Int) {
        if faults.count < Limits.faults { faults.append(UnitFault(message, line: line)) }
    }

    /// It is something else altogether: what is in it does not matter.
    mutating func abandon(_ message: String, _ line: Int) {
        isTaken = isTaken.map { _ in true }
        refuse(message, line)
    }

    private func here(_ name: String) -> String { path.isEmpty ? name : "\(path).\(name)" }

    /// Nil when it is not there, or is nothing.
    private mutating func take(_ name: String) -> YAML? {
        names.append(name)
        guard let place = entries.firstIndex(where: { $0.key == name }) else { return nil }
        isTaken[place] = true
        return entries[place].value.isNothing ? nil : entries[place].value
    }

    private mutating func put(_ name: String, _ value: YAML) {
        entries.append(YAML.Entry(name, value))
    }

    private mutating func merge(_ form: Form) {
        for fault in form.faults { refuse(fault.message, fault.line) }
        remarks += form.remarks
    }

    // MARK: What parts are made of

    mutating func one<Value: Scalar>(_ name: String, _ value: inout Value?, isIdle: Bool = false) {
        guard isReading else {
            if let value { put(name, value.yaml) }
            return
        }
        guard let found = take(name) else { return }
        value = Value(found)
        if value == nil { refuse("'\(here(name))' is not \(Value.kind)", found.line) }
        if isIdle {
            remarks.append(
                UnitFault("'\(here(name))' is kept, and does nothing here", line: found.line))
        }
    }

    /// One of a few words; `usual` is what it is when nothing is said, and is not written.
    mutating func choice(
        _ name: String, _ value: inout String?, _ words: [String], usual: String? = nil
    ) {
        let line = entries.first { $0.key == name }?.line ?? 0
        one(name, &value)
        guard isReading, let word = value else { return }
        if !words.contains(word) {
            refuse(
                "'\(here(name))' is '\(word)'; supported is \(words.joined(separator: ", "))", line)
        }
        if word == usual { value = nil }
    }

    /// What is not so unless it is said.
    mutating func truth(_ name: String, _ value: inout Bool?) {
        one(name, &value)
        if value == false { value = nil }
    }

    mutating func needed(_ name: String, _ value: inout String) {
        var found: String? = isReading ? nil : value
        let before = faults.count
        one(name, &found)
        guard isReading else { return }
        value = found ?? ""
        if value.isEmpty, faults.count == before {
            refuse("'\(here(name))' is missing", line(name))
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
                refuse("'\(here(name))[\(place)]' is not \(Value.kind)", item.line)
            }
        }
    }

    private mutating func items(_ name: String) -> [YAML] {
        guard let found = take(name) else { return [] }
        guard case .list(let items) = found.content else {
            refuse("'\(here(name))' is no list", found.line)
            return []
        }
        return items
    }

    /// A map of texts.
    mutating func pairs(_ name: String, _ pairs: inout [Pair]) {
        guard isReading else {
            if !pairs.isEmpty {
                put(name, .map(pairs.map { YAML.Entry($0.name, .text($0.value)) }))
            }
            return
        }
        guard let found = take(name) else { return }
        guard case .map(let entries) = found.content else {
            return refuse("'\(here(name))' is no map", found.line)
        }
        for entry in entries {
            if entry.key.isEmpty || entry.key.utf8.contains(UInt8(ascii: "=")) {
                refuse(
                    "'\(here(name))' has the key '\(entry.key)': write a name without '='",
                    entry.line)
            } else if let text = String(entry.value) {
                pairs.append(Pair(entry.key, text))
            } else {
                refuse("'\(here(name)).\(entry.key)' is not \(String.kind)", entry.line)
            }
        }
    }

    /// Left out when there is nothing in it.
    mutating func part<Value: Part>(_ name: String, _ value: inout Value) {
        var found: Value? = value == Value() ? nil : value
        optional(name, &found)
        if isReading { value = found ?? Value() }
    }

    /// Its being there says something, as with `emptyDir: {}`.
    mutating func optional<Value: Part>(_ name: String, _ value: inout Value?) {
        guard isReading else {
            if let value { put(name, Form.write(value)) }
            return
        }
        guard let found = take(name) else { return }
        let (read, form): (Value, Form) = Form.read(found, here(name))
        value = read
        merge(form)
    }

    mutating func parts<Value: Part>(_ name: String, _ values: inout [Value]) {
        guard isReading else {
            if !values.isEmpty { put(name, .list(values.map { Form.write($0) })) }
            return
        }
        for (place, item) in items(name).enumerated() {
            let (read, form): (Value, Form) = Form.read(item, "\(here(name))[\(place)]")
            values.append(read)
            merge(form)
        }
    }

    /// Where a name stands, for what is found out later.
    func line(_ name: String) -> Int {
        entries.first { $0.key == name }?.line ?? entries.first?.line ?? 0
    }
}

/// What to do in place of what is not there.
enum Advice {
    static let words = [
        "status": "it is what a cluster found, not what somebody wants: leave it out",
        "uid": "a cluster gave it: leave it out",
        "resourceVersion": "a cluster gave it: leave it out",
        "generation": "a cluster gave it: leave it out",
        "creationTimestamp": "a cluster gave it: leave it out",
        "managedFields": "a cluster gave it: leave it out",
        "ownerReferences": "import the owner in its place",
        "serviceAccountName": "there is no API server to speak to: leave it out",
        "serviceAccount": "there is no API server to speak to: leave it out",
        "imagePullSecrets": "podman takes them from '/etc/containers/auth.json'",
        "ephemeralContainers": "see 'podman exec'",
        "configMapKeyRef": "write the value here",
        "configMapRef": "write the values in 'env'",
        "secretKeyRef": "use 'envFrom' with 'secretRef', whose text is lines as 'NAME=value'",
        "configMap": "make the file by a template of martlet-discovery, and use 'hostPath'",
        "secret": "use 'envFrom' with 'secretRef', whose text is lines as 'NAME=value'",
        "resourceFieldRef": "write the value here",
        "downwardAPI": "use 'env' with 'fieldRef'",
        "nfs": "mount it by a unit of its own, and use 'hostPath'",
        "csi": "mount it by a unit of its own, and use 'hostPath'",
        "awsElasticBlockStore": "mount it by a unit of its own, and use 'hostPath'",
        "gcePersistentDisk": "mount it by a unit of its own, and use 'hostPath'",
        "sizeLimit": "limit the container's memory, where an 'emptyDir' lives",
        "ephemeral-storage": "there is no such limit here",
        "timeZone": "times are in UTC here",
    ]
}
