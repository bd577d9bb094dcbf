internal import CYAML

extension YAML {
    /// The documents of a file, without those that are empty. The tag `!!binary` is refused
    /// unless `allowsBinary` is set; see `isBinary`. With `onDuplicate`, the last of two equal keys
    /// wins and is reported to it. Lines count from `firstLine`. `localTags` are accepted too; see `tag`.
    package static func documents(
        _ bytes: [UInt8], allowsBinary: Bool = false, firstLine: Int = 1,
        localTags: [String] = [],
        onDuplicate: ((Fault) -> Void)? = nil
    ) throws(Fault) -> [YAML] {
        guard bytes.count <= Limits.file else {
            throw Fault(line: 1, message: "the file is larger than \(Limits.file >> 20) MiB")
        }
        let outcome = unsafe bytes.withUnsafeBufferPointer { buffer -> Result<[YAML], Fault> in
            guard let reader = unsafe cyaml_open(buffer.baseAddress, buffer.count) else {
                return .failure(Fault(line: 1, message: "out of memory"))
            }
            defer { unsafe cyaml_close(reader) }
            var tree = TreeBuilder(
                allowsBinary: allowsBinary, localTags: localTags, onDuplicate: onDuplicate)
            do throws(Fault) {
                while let event = try unsafe next(reader, firstLine) { try tree.take(event) }
                return .success(tree.documents)
            } catch {
                return .failure(error)
            }
        }
        return try outcome.get()
    }

    /// Nil at the end.
    private static func next(_ reader: OpaquePointer, _ firstLine: Int) throws(Fault) -> Event? {
        var event = unsafe cyaml_event()
        let isSound = unsafe cyaml_next(reader, &event) == 0
        let text = unsafe event.text.map { start in
            unsafe String(
                validating: UnsafeRawBufferPointer(start: start, count: event.count), as: UTF8.self)
        }
        let line = unsafe Int(event.line) + firstLine - 1
        guard isSound else { throw Fault(line: line, message: (text ?? nil) ?? "invalid YAML") }
        guard text != .some(nil), text??.utf8.contains(0) != true else {
            throw Fault(line: line, message: "a string contains a zero byte")
        }
        guard unsafe event.kind != CYAML_END else { return nil }
        return unsafe Event(
            kind: event.kind, line: line, text: (text ?? nil) ?? "", isPlain: event.is_plain != 0,
            anchor: event.anchor.map { unsafe String(cString: $0) },
            tag: event.tag.map { unsafe String(cString: $0) })
    }
}

private struct Event {
    var kind: cyaml_kind
    var line: Int
    var text: String
    var isPlain: Bool
    var anchor: String?
    var tag: String?
}

/// Builds documents from parser events.
private struct TreeBuilder {
    /// A list or map that is still open.
    private struct Branch {
        var isMap: Bool
        var line: Int
        var anchor: String?
        var tag: String?
        var items: [YAML] = []
        var entries: [YAML.Entry] = []
        /// The place of each key in `entries`.
        var indices: [String: Int] = [:]
        /// The entries of the maps that `<<` names.
        var merged: [YAML.Entry] = []
        /// The key whose value comes next.
        var key: YAML?
        /// The number of nodes in it, including itself.
        var weight = 1

        /// A map's own keys override merged ones, and earlier merged maps override later ones.
        var content: YAML.Content {
            guard isMap else { return .list(items) }
            guard !merged.isEmpty else { return .map(entries) }
            var seen = Set(indices.keys)
            return .map(merged.filter { seen.insert($0.key).inserted } + entries)
        }
    }

    /// A scalar with one of these means what it would mean without quotes.
    private static let plainTags = ["int", "float", "bool", "null"].map {
        "tag:yaml.org,2002:\($0)"
    }

    private(set) var documents: [YAML] = []
    private var branches: [Branch] = []
    private var anchors: [String: (value: YAML, weight: Int)] = [:]
    private var nodes = 0
    private let allowsBinary: Bool
    private let localTags: [String]

    private let onDuplicate: ((YAML.Fault) -> Void)?

    init(allowsBinary: Bool, localTags: [String], onDuplicate: ((YAML.Fault) -> Void)?) {
        self.localTags = localTags
        self.allowsBinary = allowsBinary
        self.onDuplicate = onDuplicate
    }

    mutating func take(_ event: Event) throws(YAML.Fault) {
        var event = event
        let tag = event.tag.map(localTags.contains) == true ? event.tag.take() : nil
        switch event.kind {
        case CYAML_DOCUMENT: anchors = [:]
        case CYAML_MAP, CYAML_LIST:
            try checkTag(event)
            guard branches.count < Limits.depth else {
                throw fault(event, "lists and maps are nested more than \(Limits.depth) deep")
            }
            branches.append(
                Branch(
                    isMap: event.kind == CYAML_MAP, line: event.line, anchor: event.anchor, tag: tag
                ))
        case CYAML_MAP_END, CYAML_LIST_END:
            let branch = branches.removeLast()
            var value = YAML(branch.content, line: branch.line)
            value.tag = branch.tag
            try add(value, branch.weight, branch.anchor)
        case CYAML_SCALAR:
            let isBinary = allowsBinary && event.tag == "tag:yaml.org,2002:binary"
            if !isBinary { try checkTag(event) }
            let isPlain = event.tag.map(TreeBuilder.plainTags.contains) ?? event.isPlain
            var value = YAML(.scalar(event.text, isPlain: isPlain), line: event.line)
            value.isBinary = isBinary
            value.tag = tag
            try add(value, 1 + event.text.utf8.count / Limits.bytesPerNode, event.anchor)
        case CYAML_ALIAS:
            guard let known = event.anchor.flatMap({ anchors[$0] }) else {
                throw fault(event, "'*\(event.anchor ?? "")' is an unknown alias", .unknownAlias)
            }
            try add(known.value, known.weight, nil)
        default: break
        }
    }

    private func fault(_ event: Event, _ message: String, _ kind: YAML.Fault.Kind = .other)
        -> YAML.Fault
    {
        YAML.Fault(line: event.line, message: message, kind: kind)
    }

    private func checkTag(_ event: Event) throws(YAML.Fault) {
        let kind =
            event.kind == CYAML_SCALAR ? "str" : event.kind == CYAML_MAP ? "map" : "seq"
        guard let tag = event.tag, tag != "!", tag != "tag:yaml.org,2002:\(kind)" else { return }
        if event.kind == CYAML_SCALAR, TreeBuilder.plainTags.contains(tag) { return }
        throw fault(event, "the tag '\(tag)' is not supported; remove it", .unknownTag)
    }

    private mutating func add(
        _ value: YAML, _ weight: Int, _ anchor: String?
    ) throws(YAML.Fault) {
        nodes += weight
        guard nodes <= Limits.nodes else {
            throw YAML.Fault(
                line: value.line,
                message:
                    "the file has more than \(Limits.nodes) values, or too much text, after expanding aliases"
            )
        }
        if let anchor { anchors[anchor] = (value, weight) }
        guard !branches.isEmpty else {
            if !value.isNothing { documents.append(value) }
            return
        }
        let last = branches.count - 1
        branches[last].weight += weight
        if !branches[last].isMap {
            branches[last].items.append(value)
        } else if let key = branches[last].key.take() {
            try set(key, to: value, in: last)
        } else {
            branches[last].key = value
        }
    }

    private mutating func set(_ key: YAML, to value: YAML, in branch: Int) throws(YAML.Fault) {
        guard case .scalar(let text, let isPlain) = key.content else {
            throw YAML.Fault(line: key.line, message: "a key must be a string, not a list or a map")
        }
        if text == "<<", isPlain {
            branches[branch].merged += try mergedEntries(value, line: key.line)
            return
        }
        let entry = YAML.Entry(text, line: key.line, value)
        guard let index = branches[branch].indices[text] else {
            branches[branch].indices[text] = branches[branch].entries.count
            return branches[branch].entries.append(entry)
        }
        let before = branches[branch].entries[index].line
        let fault = YAML.Fault(
            line: key.line, message: "duplicate key '\(text)'; it is already set in line \(before)")
        guard let onDuplicate else { throw fault }
        onDuplicate(fault)
        branches[branch].entries[index] = entry
    }

    private func mergedEntries(_ value: YAML, line: Int) throws(YAML.Fault) -> [YAML.Entry] {
        var merged: [YAML.Entry] = []
        for map in value.items ?? [value] {
            guard let entries = map.entries else {
                throw YAML.Fault(line: line, message: "'<<' needs a map, or a list of maps")
            }
            merged += entries
        }
        return merged
    }
}
