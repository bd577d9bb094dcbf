/// libFuzzer's entry point: the input of `store import`, or a response of etcd.
@_cdecl("LLVMFuzzerTestOneInput")
public func fuzzImport(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    ImportProperty.check([UInt8](UnsafeBufferPointer(start: start, count: count)))
    return 0
}
