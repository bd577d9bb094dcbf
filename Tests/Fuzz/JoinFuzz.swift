/// libFuzzer's entry point: bytes as a token, a member list, an identity and a worker's request.
@_cdecl("LLVMFuzzerTestOneInput")
public func fuzzJoin(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let bytes = [UInt8](UnsafeBufferPointer(start: start, count: count))
    if let complaint = joinComplaint(bytes) { fatalError(complaint) }
    return 0
}
