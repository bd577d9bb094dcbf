/// The entry point for libFuzzer: reads and plans the input as a cloud-config.
@_cdecl("LLVMFuzzerTestOneInput")
public func fuzzCloudConfig(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let bytes = [UInt8](UnsafeBufferPointer(start: start, count: count))
    if let invariant = brokenInvariant(bytes) { fatalError(invariant) }
    return 0
}
