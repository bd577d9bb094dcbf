/// libFuzzer's entry point: bytes as a release bundle, and as the manifest of a signed one.
@_cdecl("LLVMFuzzerTestOneInput")
public func fuzzBundle(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let bytes = [UInt8](UnsafeBufferPointer(start: start, count: count))
    if let violation = bundleViolation(bytes) { fatalError(violation) }
    return 0
}
