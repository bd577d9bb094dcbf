internal import CSystemd

extension SystemdBus {
    /// One setting of a unit that has no file; org.freedesktop.systemd1(5).
    struct Property {
        enum Value {
            case text(String)
            case texts([String])
            case flag(Bool)
            case number(UInt64)
            /// A program's path and its arguments, for `ExecStartEx`. systemd expands nothing in them.
            case command([String])
            /// Stays ours; systemd gets a copy.
            case descriptor(Int32)
        }

        var name: String
        var value: Value

        init(_ name: String, _ value: Value) {
            self.name = name
            self.value = value
        }
    }
}

/// Appends arguments to a D-Bus message. After the first error, further calls do nothing.
@safe final class MessageBuilder {
    private let message: OpaquePointer?
    private(set) var status: Int32

    init(_ message: OpaquePointer?, status: Int32) {
        unsafe self.message = unsafe message
        self.status = status
    }

    func array(_ element: String, _ body: () -> Void) { container("a", element, body) }

    func write(_ property: SystemdBus.Property) {
        container("r", "sv") {
            text(property.name)
            switch property.value {
            case .text(let text): container("v", "s") { self.text(text) }
            case .texts(let texts):
                container("v", "as") { array("s") { for text in texts { self.text(text) } } }
            case .flag(let flag): container("v", "b") { basic("b", flag ? 1 : 0 as Int32) }
            case .number(let number): container("v", "t") { basic("t", number) }
            case .descriptor(let descriptor): container("v", "h") { basic("h", descriptor) }
            case .command(let words):
                container("v", "a(sasas)") {
                    array("(sasas)") {
                        container("r", "sasas") {
                            text(words[0])
                            array("s") { for word in words { text(word) } }
                            array("s") { text("no-env-expand") }
                        }
                    }
                }
            }
        }
    }

    func add(_ number: Int32) { basic("i", number) }

    func text(_ text: String) {
        guard status >= 0 else { return }
        status = unsafe sd_bus_message_append_basic(message, CChar(UInt8(ascii: "s")), text)
    }

    private func basic<Number: BitwiseCopyable>(_ kind: Unicode.Scalar, _ number: Number) {
        guard status >= 0 else { return }
        var number = number
        status = unsafe sd_bus_message_append_basic(message, CChar(UInt8(ascii: kind)), &number)
    }

    private func container(_ kind: Unicode.Scalar, _ types: String, _ body: () -> Void) {
        guard status >= 0 else { return }
        status = unsafe sd_bus_message_open_container(message, CChar(UInt8(ascii: kind)), types)
        body()
        guard status >= 0 else { return }
        status = unsafe sd_bus_message_close_container(message)
    }
}
