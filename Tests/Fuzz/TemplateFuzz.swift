import Templates

/// libFuzzer's way in: a template as somebody may have written it, filled in from a few keys.
@_cdecl("LLVMFuzzerTestOneInput")
public func fuzzTemplate(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let text = [UInt8](UnsafeBufferPointer(start: start, count: count))
    guard let template = try? Template(text, file: "fuzz") else { return 0 }
    // A tenth of the steps, for code that libFuzzer watches is at least ten times as slow.
    func file() -> [UInt8]? { try? template.render(with: facts, steps: Limits.steps / 10) }
    let once = file()
    precondition(file() == once, "the same template makes two files")
    let changes = Difference.unified(text, once ?? [], names: ("a", "b"))
    precondition(changes.isEmpty == (text == once ?? []), "a difference is not shown")
    return 0
}

private let facts = {
    var facts = TemplateData()
    for (name, value) in [("/a", "1"), ("/b/c", "x,y"), ("/b/d", #"{"e":[1,{}]}"#)] {
        facts[Array(name.utf8)] = Array(value.utf8)
    }
    return facts
}()
