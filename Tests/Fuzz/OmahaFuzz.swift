/// libFuzzer's entry point: bytes as an Omaha request, and as a response.
@_cdecl("LLVMFuzzerTestOneInput")
public func fuzzOmaha(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let bytes = [UInt8](UnsafeBufferPointer(start: start, count: count))
    if let violation = omahaViolation(bytes) { fatalError(violation) }
    return 0
}
