/// libFuzzer's entry point: bytes as a boot entry, GRUB's tries, a kernel image's note and kernel arguments.
@_cdecl("LLVMFuzzerTestOneInput")
public func fuzzBoot(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let bytes = [UInt8](UnsafeBufferPointer(start: start, count: count))
    if let violation = bootViolation(bytes) { fatalError(violation) }
    return 0
}
