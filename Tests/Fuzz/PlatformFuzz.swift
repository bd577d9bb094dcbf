/// The entry point for libFuzzer: reads the input as every platform's metadata and network settings.
@_cdecl("LLVMFuzzerTestOneInput")
public func fuzzPlatform(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let bytes = [UInt8](UnsafeBufferPointer(start: start, count: count))
    if let invariant = brokenInvariant(bytes) { fatalError(invariant) }
    return 0
}
