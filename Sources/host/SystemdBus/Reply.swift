internal import CSystemd
internal import Glibc

/// A message that is read from front to back. What is not there, or is of another kind, reads as nothing.
@safe struct Reply {
    private let message: OpaquePointer?

    init(_ message: OpaquePointer?) { unsafe self.message = unsafe message }

    var path: String {
        guard let path = unsafe sd_bus_message_get_path(message) else { return "" }
        return unsafe String(cString: path)
    }

    /// Readers for replies without a value, and for a property that is a string.
    static func nothing(_: Reply) -> Void? { () }
    static func string(_ reply: Reply) -> String? { reply.variant() }

    var isSignal: Bool { unsafe sd_bus_message_is_signal(message, nil, nil) > 0 }

    /// The error, if this is an error reply.
    var failure: SystemdBus.Failure? {
        guard let error = unsafe sd_bus_message_get_error(message),
            let name = unsafe error.pointee.name
        else { return nil }
        return unsafe SystemdBus.Failure(
            name: String(cString: name),
            message: error.pointee.message.map { unsafe String(cString: $0) })
    }

    /// A string, or with "o" an object's path.
    func text(_ kind: String = "s") -> String? {
        var text: UnsafePointer<CChar>?
        guard unsafe sd_bus_message_read_basic(message, Reply.kind(kind), &text) > 0 else {
            return nil
        }
        return unsafe text.map { unsafe String(cString: $0) }
    }

    func flag() -> Bool? {
        var flag: Int32 = 0
        guard unsafe sd_bus_message_read_basic(message, Reply.kind("b"), &flag) > 0 else {
            return nil
        }
        return flag != 0
    }

    /// The path of a unit's job.
    var job: String? {
        inside("r", "uo") {
            skip("u")
            return text("o")
        } ?? nil
    }

    func skip(_ types: String) { unsafe _ = sd_bus_message_skip(message, types) }

    /// A string in a variant.
    func variant() -> String? { inside("v", "s") { text() } ?? nil }

    /// A number in a variant, of the kind "i", "u", "x" or "t".
    func number(_ kind: String) -> Int64? {
        inside("v", kind) {
            var number: Int64 = 0
            return unsafe sd_bus_message_read_basic(message, Reply.kind(kind), &number) > 0
                ? number : nil
        } ?? nil
    }

    /// Strings in a variant.
    func variants() -> [String]? {
        inside("v", "as") {
            inside("a", "s") {
                var all: [String] = []
                while let next = text() { all.append(next) }
                return all
            }
        } ?? nil
    }

    /// Reads each structure of an array with `element`, which reads all of its fields.
    func array<Element>(_ structure: String, _ element: () -> Element?) -> [Element]? {
        inside("a", structure) {
            var all: [Element] = []
            while let next = inside("r", String(structure.dropFirst().dropLast()), element) {
                guard let next else { return nil }
                all.append(next)
            }
            return all
        } ?? nil
    }

    /// Calls `body` with each name; it reads or skips the variant that follows.
    func dictionary(_ body: (String) -> Void) {
        _ = inside("a", "{sv}") {
            while inside("e", "sv", { body(text() ?? "") }) != nil {}
        }
    }

    @discardableResult
    func inside<Value>(_ kind: String, _ types: String, _ body: () -> Value) -> Value? {
        guard unsafe sd_bus_message_enter_container(message, Reply.kind(kind), types) > 0 else {
            return nil
        }
        defer { unsafe _ = sd_bus_message_exit_container(message) }
        return body()
    }

    private static func kind(_ builder: String) -> CChar { CChar(builder.utf8.first!) }
}

extension UnsafeMutablePointer<CChar> {
    /// What the library has allocated.
    func deallocateFromC() { unsafe free(self) }
}
