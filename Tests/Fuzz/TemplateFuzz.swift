import Base
import TOML
import Templates

/// Reads the input as a template, in the dialect that its length selects, and as one of confd's TOML files.
@_cdecl("LLVMFuzzerTestOneInput")
public func fuzzTemplate(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let text = [UInt8](UnsafeBufferPointer(start: start, count: count))
    checkTOML(text)
    checkTemplate(text, count.isMultiple(of: 2) ? .martlet : .confd)
    return 0
}

private func checkTOML(_ bytes: [UInt8]) {
    guard let text = try? TextFile.decode(bytes) else { return }
    do throws(TOML.Fault) {
        let keys = try TOML.parse(text).map { Array($0.key.utf8) }
        precondition(Set(keys).count == keys.count, "a key is defined twice")
    } catch {
        precondition((1...text.count { $0 == 0x0A } + 1).contains(error.line), "no such line")
    }
}

private func checkTemplate(_ text: [UInt8], _ dialect: Template.Dialect) {
    guard let template = try? Template(text, file: "fuzz", dialect: dialect) else { return }
    // A tenth of the steps, because instrumented code is at least ten times as slow.
    func evaluate() -> Template.Outcome? {
        try? template.evaluate(with: facts, steps: Limits.steps / 10)
    }
    let outcome = evaluate()
    precondition(evaluate() == outcome, "the same template makes two files")
    guard case .rendered(let file) = outcome else { return }
    let changes = Difference.unified(text, file, names: ("a", "b"))
    precondition(changes.isEmpty == (text == file), "a difference is not shown")
}

private let facts = {
    var facts = TemplateData()
    for (name, value) in [("/a", "1"), ("/b/c", "x,y"), ("/b/d", #"{"e":[1,{}]}"#)] {
        facts[Array(name.utf8)] = Array(value.utf8)
    }
    return facts
}()
