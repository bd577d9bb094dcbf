/// libFuzzer's entry point: bytes as a Compose project with its `.env`, converted to units.
@_cdecl("LLVMFuzzerTestOneInput")
public func fuzzCompose(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let bytes = [UInt8](UnsafeBufferPointer(start: start, count: count))
    if let complaint = composeComplaint(bytes) { fatalError(complaint) }
    return 0
}
