internal import Base

/// Cuts a stream of JSON values into records, in linear time and without validating them.
///
/// A value starts on a line of its own and may span several. The elements of a list of keys become
/// records one by one, so a dump may be larger than memory.
package struct RecordSplitter: Sendable {
    /// A list of keys, by where it is.
    package enum List: Equatable, Sendable {
        /// "kvs", of `etcdctl get -w json`.
        case etcd
        /// "pairs", of `martlet store range --json`.
        case martlet
        /// An array at the top level.
        case array
    }

    package struct Record: Equatable, Sendable {
        package enum Kind: Equatable, Sendable {
            /// An empty line, or one before the first that was asked for.
            case skipped
            case value
            /// Elements are counted from 1.
            case element(of: List, number: Int)
            /// The value around a list, without the elements. It follows them.
            case envelope
        }

        package var kind: Kind
        package var bytes: [UInt8]
        /// The line on which it starts.
        package var line: Int
        /// The last line after which an import can resume, once this record is done.
        package var completeLines: Int
        /// The offset in the input just after it.
        package var end: Int64
    }

    private let firstLine: Int
    /// The start of the input until its encoding is known, and all of it if that is UTF-16.
    private var undecoded: [UInt8]? = []
    private var records: ArraySlice<Record> = []
    private var fault: ImportFault?
    private var offset: Int64 = 0
    private var line = 1
    private var previous: UInt8 = 0
    private var value = Value(line: 1)

    /// The top-level value that is being read.
    private struct Value {
        var line: Int
        var bytes: [UInt8] = []
        var nesting = Nesting()
        /// The last string at depth 1, which before ':' is a member's name.
        var name = 0..<0
        /// It has a key of its own, so a list in it is just an unknown field.
        var isRow = false
        var lastToken: UInt8?
        var list: OpenList?
        var hadList = false
    }

    private struct OpenList {
        var kind: List
        var count = 0
        var element: [UInt8] = []
        var line = 0
        var nesting = Nesting()
    }

    package init(firstLine: Int = 1) { self.firstLine = firstLine }

    /// The line that the last fault is about.
    package var currentLine: Int { value.list == nil ? value.line : line }

    /// Whether `next` has nothing to return or throw.
    package var isEmpty: Bool { records.isEmpty && fault == nil }

    /// The next record, or nil if more input is needed.
    package mutating func next() throws(ImportFault) -> Record? {
        if let record = records.popFirst() { return record }
        records = []
        if let fault { throw fault }
        return nil
    }

    package mutating func add(_ bytes: [UInt8]) {
        guard undecoded != nil else { return scan(bytes) }
        undecoded! += bytes
        if undecoded!.count > Limits.utf16Input {
            fault = ImportFault("UTF-16 input is limited to 1 GiB; convert it to UTF-8")
        } else if undecoded!.count >= 4, !TextFile.isUTF16(undecoded!) {
            decode()
        }
    }

    /// Marks the end of the input.
    package mutating func finish() {
        decode()
        guard fault == nil else { return }
        guard value.list == nil else {
            fault = ImportFault("the input ends inside the list of keys; the dump is truncated")
            return
        }
        let isLineEnded = offset == 0 || previous == 0x0A || previous == 0x0D
        if !value.bytes.isEmpty || !isLineEnded { endValue() }
    }

    private mutating func decode() {
        guard let bytes = undecoded.take() else { return }
        do {
            scan(try TextFile.removingByteOrderMark(bytes))
        } catch {
            fault = ImportFault(error.description)
        }
    }

    private mutating func scan(_ bytes: [UInt8]) {
        for byte in bytes {
            guard fault == nil else { return }
            offset += 1
            if byte == 0x0D || (byte == 0x0A && previous != 0x0D) {
                endLine()
            } else if byte != 0x0A, line >= firstLine {
                take(byte)
            }
            previous = byte
        }
    }

    private mutating func endLine() {
        if value.list == nil, value.nesting.depth <= 0 || value.nesting.isInString {
            endValue()
        } else {
            take(0x0A)
        }
        if fault == nil { line += 1 }
    }

    private mutating func take(_ byte: UInt8) {
        if value.list == nil { takeInValue(byte) } else { takeInList(byte) }
        guard max(value.bytes.count, value.list?.element.count ?? 0) > Limits.record else { return }
        fault = ImportFault(
            "the record is longer than \(Limits.record >> 20) MiB, or its closing brace is missing")
    }

    private mutating func takeInValue(_ byte: UInt8) {
        let wasInString = value.nesting.isInString
        if byte == UInt8(ascii: "["), !wasInString, let kind = listStartingHere {
            value.list = OpenList(kind: kind)
            value.hadList = true
        }
        value.nesting.take(byte)
        value.bytes.append(byte)
        if byte > 0x20 { value.lastToken = byte }
        guard value.nesting.depth == 1 else { return }
        let count = value.bytes.count
        if value.nesting.isInString != wasInString {
            value.name = wasInString ? value.name.lowerBound..<count - 1 : count..<count
        } else if byte == UInt8(ascii: ":"), !wasInString, isNamed("key") || isNamed("key64") {
            value.isRow = true
        }
    }

    private var listStartingHere: List? {
        if value.lastToken == nil { return .array }
        guard value.nesting.depth == 1, value.lastToken == UInt8(ascii: ":"), !value.isRow else {
            return nil
        }
        return isNamed("kvs") ? .etcd : isNamed("pairs") ? .martlet : nil
    }

    private func isNamed(_ name: String) -> Bool {
        value.bytes[value.name].elementsEqual(name.utf8)
    }

    private mutating func takeInList(_ byte: UInt8) {
        guard value.list!.element.isEmpty else { return takeInElement(byte) }
        switch byte {
        case UInt8(ascii: "{"):
            value.list!.line = line
            takeInElement(byte)
        case UInt8(ascii: "]"):
            value.list = nil
            takeInValue(byte)
        case UInt8(ascii: ","), 0x20, 0x09, 0x0A: break
        default: fault = ImportFault("invalid JSON: expected an object in the list of keys")
        }
    }

    private mutating func takeInElement(_ byte: UInt8) {
        value.list!.element.append(byte)
        value.list!.nesting.take(byte)
        guard let list = value.list, list.nesting.depth == 0 else { return }
        records.append(
            Record(
                kind: .element(of: list.kind, number: list.count + 1), bytes: list.element,
                line: list.line, completeLines: value.line - 1, end: offset))
        value.list = OpenList(kind: list.kind, count: list.count + 1)
    }

    private mutating func endValue() {
        // Files that were joined may each have a byte order mark.
        let bytes = (try? TextFile.removingByteOrderMark(value.bytes)) ?? value.bytes
        let isBlank = bytes.allSatisfy { $0 == 0x20 || $0 == 0x09 }
        records.append(
            Record(
                kind: isBlank ? .skipped : value.hadList ? .envelope : .value, bytes: bytes,
                line: value.line, completeLines: line, end: offset))
        value = Value(line: line + 1)
    }
}

/// Follows the brackets and strings of a JSON text.
private struct Nesting {
    private(set) var depth = 0
    private(set) var isInString = false
    private var isEscaped = false

    mutating func take(_ byte: UInt8) {
        if isInString {
            isInString = isEscaped || byte != UInt8(ascii: "\"")
            isEscaped = !isEscaped && byte == UInt8(ascii: "\\")
            return
        }
        switch byte {
        case UInt8(ascii: "\""): isInString = true
        case UInt8(ascii: "{"), UInt8(ascii: "["): depth += 1
        case UInt8(ascii: "}"), UInt8(ascii: "]"): depth -= 1
        default: break
        }
    }
}
