/// libFuzzer's entry point: bytes as a backup target's address, a backup's name and an S3 response.
@_cdecl("LLVMFuzzerTestOneInput")
public func fuzzStorage(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let bytes = [UInt8](UnsafeBufferPointer(start: start, count: count))
    if let complaint = storageComplaint(bytes) { fatalError(complaint) }
    return 0
}
