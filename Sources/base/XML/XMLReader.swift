internal import CExpat

/// Reads one document with Expat.
@safe final class XMLReader {
    private static let depthLimit = 16

    private let parser: XML_Parser
    /// The open elements, after a placeholder that receives the root.
    private var stack = [XMLElement("")]
    private var refusal: String?

    init() {
        unsafe parser = XML_ParserCreate(nil)!
        unsafe XML_SetUserData(parser, Unmanaged.passUnretained(self).toOpaque())
        unsafe XML_SetElementHandler(
            parser, { unsafe XMLReader.reader($0).open($1!, $2!) },
            { reader, _ in unsafe XMLReader.reader(reader).close() })
        unsafe XML_SetCharacterDataHandler(parser) { reader, text, count in
            unsafe XMLReader.reader(reader)
                .add(Array(UnsafeRawBufferPointer(start: text, count: Int(count))))
        }
        unsafe XML_SetStartDoctypeDeclHandler(parser) { reader, _, _, _, _ in
            unsafe XMLReader.reader(reader).refuse("it has a DOCTYPE; entities are not supported")
        }
    }

    deinit { unsafe XML_ParserFree(parser) }

    private static func reader(_ pointer: UnsafeMutableRawPointer?) -> XMLReader {
        unsafe Unmanaged<XMLReader>.fromOpaque(pointer!).takeUnretainedValue()
    }

    func parse(_ bytes: [UInt8]) throws(XMLElement.Fault) -> XMLElement {
        let status = unsafe bytes.withUnsafeBytes {
            unsafe XML_Parse(
                parser, $0.baseAddress?.assumingMemoryBound(to: CChar.self), Int32($0.count), 1)
        }
        if let refusal { throw XMLElement.Fault(reason: refusal) }
        guard status == XML_STATUS_OK, let root = stack[0].children.first else {
            let reason = unsafe String(cString: XML_ErrorString(XML_GetErrorCode(parser)))
            let line = unsafe XML_GetCurrentLineNumber(parser)
            throw XMLElement.Fault(reason: "it is not XML: line \(line): \(reason)")
        }
        return root
    }

    private func open(
        _ name: UnsafePointer<CChar>, _ attributes: UnsafeMutablePointer<UnsafePointer<CChar>?>
    ) {
        if stack.count > Self.depthLimit { refuse("it nests deeper than \(Self.depthLimit)") }
        var element = unsafe XMLElement(String(cString: name))
        var index = 0
        while let key = unsafe attributes[index], let value = unsafe attributes[index + 1] {
            unsafe element.attributes.append(
                .init(name: String(cString: key), value: String(cString: value)))
            index += 2
        }
        stack.append(element)
    }

    private func add(_ text: [UInt8]) { stack[stack.count - 1].text += text }

    private func close() {
        let element = stack.removeLast()
        stack[stack.count - 1].children.append(element)
    }

    private func refuse(_ reason: String) {
        refusal = refusal ?? reason
        unsafe XML_StopParser(parser, 0)
    }
}
