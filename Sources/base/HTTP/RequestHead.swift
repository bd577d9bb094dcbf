internal import Base

/// A request's target and headers, stored back to back in one buffer.
struct RequestHead {
    private var text: [UInt8] = []
    private var targetEnd = 0
    /// The host and port of a target in absolute form.
    private var authority: Range<Int>?
    private var fields: [(nameEnd: Int, end: Int)] = []

    func exceeds(_ limits: RequestLimits) -> Bool {
        text.count > limits.head || fields.count > limits.headers
    }

    /// The path and query.
    var target: String {
        let target = String(decoding: text[(authority?.upperBound ?? 0)..<targetEnd], as: UTF8.self)
        return authority == nil || target.utf8.first == UInt8(ascii: "/") ? target : "/" + target
    }

    // MARK: Building

    mutating func clear() {
        text.removeAll(keepingCapacity: true)
        fields.removeAll(keepingCapacity: true)
        targetEnd = 0
        authority = nil
    }

    mutating func addToTarget(_ bytes: UnsafeRawBufferPointer) {
        unsafe text.append(contentsOf: bytes)
        targetEnd = text.count
    }

    mutating func beginHeader() { fields.append((text.count, text.count)) }

    mutating func addToName(_ bytes: UnsafeRawBufferPointer) {
        unsafe text.append(contentsOf: bytes)
        fields[fields.count - 1] = (text.count, text.count)
    }

    mutating func addToValue(_ bytes: UnsafeRawBufferPointer) {
        unsafe text.append(contentsOf: bytes)
        fields[fields.count - 1].end = text.count
    }

    /// Call when the head is complete. Finds the authority in a target such as `http://host/path`.
    mutating func splitAbsoluteTarget() {
        let target = text[..<targetEnd]
        guard target.first != UInt8(ascii: "/"),
            let scheme = ["http://", "https://"].first(where: {
                $0.utf8.count <= target.count && isName($0, at: 0)
            })
        else { return }
        authority = target.dropFirst(scheme.utf8.count).prefix { !"/?".utf8.contains($0) }.indices
    }

    // MARK: Looking up

    /// The value of the first header with this name. The authority of the target takes the place of
    /// `Host` (RFC 9112, 3.2.2).
    subscript(name: String) -> String? {
        if let authority, name.lowercased() == "host" {
            return String(decoding: text[authority], as: UTF8.self)
        }
        guard let place = place(of: name, from: 0) else { return nil }
        return String(decoding: text[fields[place].nameEnd..<fields[place].end], as: UTF8.self)
    }

    func has(_ name: String, times: Int) -> Bool {
        var next = 0
        for _ in 0..<times {
            guard let place = place(of: name, from: next) else { return false }
            next = place + 1
        }
        return place(of: name, from: next) == nil
    }

    private func place(of name: String, from first: Int) -> Int? {
        let length = name.utf8.count
        for place in first..<fields.count {
            let start = place == 0 ? targetEnd : fields[place - 1].end
            if fields[place].nameEnd - start == length, isName(name, at: start) { return place }
        }
        return nil
    }

    /// Compares case-insensitively.
    private func isName(_ name: String, at start: Int) -> Bool {
        var place = start
        for letter in name.utf8 {
            guard RequestHead.lowercased(letter) == RequestHead.lowercased(text[place]) else {
                return false
            }
            place += 1
        }
        return true
    }

    private static func lowercased(_ letter: UInt8) -> UInt8 {
        (0x41...0x5A).contains(letter) ? letter | 0x20 : letter
    }
}
