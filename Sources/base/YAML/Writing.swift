internal import CYAML

extension YAML {
    /// One file of several documents.
    package static func file(_ documents: [YAML]) -> [UInt8] {
        guard !documents.isEmpty else { return [] }
        guard let writer = unsafe cyaml_begin() else { preconditionFailure("there is no memory") }
        defer { unsafe cyaml_finish(writer) }
        for document in documents {
            unsafe put(writer, CYAML_DOCUMENT)
            unsafe document.write(writer)
            unsafe put(writer, CYAML_DOCUMENT_END)
        }
        unsafe put(writer, CYAML_END)
        var count = 0
        let bytes = unsafe cyaml_written(writer, &count)
        return unsafe Array(UnsafeBufferPointer(start: bytes, count: count))
    }

    private static func put(_ writer: OpaquePointer, _ kind: cyaml_kind, isEmpty: Bool = false) {
        let code = unsafe cyaml_put(writer, kind, isEmpty ? 1 : 0)
        precondition(code == 0, "libyaml takes what is in order")
    }

    private func write(_ writer: OpaquePointer) {
        switch content {
        case .scalar(let text, let isPlain):
            unsafe YAML.write(text, isPlain ? CYAML_PLAIN : YAML.style(text), writer)
        case .list(let items):
            unsafe YAML.put(writer, CYAML_LIST, isEmpty: items.isEmpty)
            for item in items { unsafe item.write(writer) }
            unsafe YAML.put(writer, CYAML_LIST_END)
        case .map(let entries):
            unsafe YAML.put(writer, CYAML_MAP, isEmpty: entries.isEmpty)
            for entry in entries {
                unsafe YAML.write(entry.key, YAML.style(entry.key, isKey: true), writer)
                unsafe entry.value.write(writer)
            }
            unsafe YAML.put(writer, CYAML_MAP_END)
        }
    }

    private static func write(_ text: String, _ style: cyaml_style, _ writer: OpaquePointer) {
        let count = text.utf8.count
        let code = unsafe text.withCString { unsafe cyaml_put_text(writer, $0, count, style) }
        precondition(code == 0, "libyaml takes any text")
    }

    /// Several lines stand as they are; what another reader could take for more than a text is quoted.
    private static func style(_ text: String, isKey: Bool = false) -> cyaml_style {
        let isPrintable = text.unicodeScalars.allSatisfy { $0 == "\n" || (" "..."~").contains($0) }
        guard isPrintable else { return CYAML_QUOTED }
        if text.utf8.contains(UInt8(ascii: "\n")) {
            return isKey || !text.hasSuffix("\n") && text.contains(" \n")
                ? CYAML_QUOTED : CYAML_BLOCK
        }
        let isLikeNumber = text.utf8.allSatisfy { "0123456789+-.:_eExXoT".utf8.contains($0) }
        let isSpecial = ["y", "n", "Y", "N", "=", "<<"].contains(text)
        return Plain(text) == .text && !isLikeNumber && !isSpecial ? CYAML_PLAIN : CYAML_QUOTED
    }
}
