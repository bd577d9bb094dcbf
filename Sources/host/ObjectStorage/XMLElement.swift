internal import CExpat

/// An element with its text and children. S3's responses have no attributes of interest.
struct XMLElement {
    let name: String
    var text: [UInt8] = []
    var children: [XMLElement] = []

    fileprivate init(name: String) { self.name = name }

    /// Nil unless it is a well-formed document without a DOCTYPE.
    init?(parsing bytes: [UInt8]) {
        guard let root = XMLReader().parse(bytes) else { return nil }
        self = root
    }

    /// The text of the first child of this name.
    subscript(child: String) -> String? {
        children.first { $0.name == child }.map { String(decoding: $0.text, as: UTF8.self) }
    }
}

@safe private final class XMLReader {
    private let parser = unsafe XML_ParserCreate(nil)!
    /// The open elements, after a placeholder that receives the root.
    private var stack = [XMLElement(name: "")]

    deinit { unsafe XML_ParserFree(parser) }

    func parse(_ bytes: [UInt8]) -> XMLElement? {
        unsafe XML_SetUserData(parser, Unmanaged.passUnretained(self).toOpaque())
        unsafe XML_SetElementHandler(
            parser, { reader, name, _ in unsafe XMLReader.of(reader).open(String(cString: name!)) },
            { reader, _ in unsafe XMLReader.of(reader).close() })
        unsafe XML_SetCharacterDataHandler(parser) { reader, text, count in
            unsafe XMLReader.of(reader)
                .add(Array(UnsafeRawBufferPointer(start: text, count: Int(count))))
        }
        unsafe XML_SetStartDoctypeDeclHandler(parser) { reader, _, _, _, _ in
            unsafe XMLReader.of(reader).refuse()
        }
        let status = unsafe bytes.withUnsafeBytes {
            unsafe XML_Parse(
                parser, $0.baseAddress?.assumingMemoryBound(to: CChar.self), Int32($0.count), 1)
        }
        return status == XML_STATUS_OK ? stack[0].children.first : nil
    }

    private static func of(_ pointer: UnsafeMutableRawPointer?) -> XMLReader {
        unsafe Unmanaged<XMLReader>.fromOpaque(pointer!).takeUnretainedValue()
    }

    private func open(_ name: String) {
        if stack.count > Limits.depth { refuse() }
        stack.append(XMLElement(name: name))
    }

    private func add(_ text: [UInt8]) { stack[stack.count - 1].text += text }

    private func close() {
        let element = stack.removeLast()
        stack[stack.count - 1].children.append(element)
    }

    private func refuse() { unsafe XML_StopParser(parser, 0) }
}
