/// libFuzzer's entry point: bytes as the frames and the manifest of a volume's copy.
@_cdecl("LLVMFuzzerTestOneInput")
public func fuzzVolume(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let bytes = [UInt8](UnsafeBufferPointer(start: start, count: count))
    if let violation = volumeViolation(bytes) { fatalError(violation) }
    return 0
}
