/// libFuzzer's entry point: bytes as an image archive, as the files of one, and as a blob's stream.
@_cdecl("LLVMFuzzerTestOneInput")
public func fuzzImage(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let bytes = [UInt8](UnsafeBufferPointer(start: start, count: count))
    if let violation = imageViolation(bytes) { fatalError(violation) }
    return 0
}
