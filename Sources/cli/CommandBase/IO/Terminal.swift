internal import Base
internal import EventLoop
internal import Glibc

/// Standard output, error and input: buffered results, diagnostics, prompts and colour.
///
/// Text can come from other users and machines, so control characters in it are always escaped.
/// Data and JSON are exact in a pipe or file, and escaped only on a terminal.
package final class Terminal {
    /// Standard output or standard error.
    package struct Output {
        package var isTerminal: Bool
        /// Writes all of it; the reason, if that fails.
        package var write: ([UInt8]) -> String?

        package init(isTerminal: Bool, write: @escaping ([UInt8]) -> String?) {
            self.isTerminal = isTerminal
            self.write = write
        }
    }

    package let out: Output
    package let err: Output
    /// The descriptor that is read from.
    package let input: Int32
    package let inputIsTerminal: Bool
    package let columns: Int
    /// Letters in a line and lines, as they are now; nil when nobody knows.
    package var measure: () -> (columns: Int, rows: Int)? = { nil }
    /// Keys as they are typed, when there is a keyboard.
    package var keyboard: Keyboard?
    private var isFull = false
    private let allowsColour: Bool
    private let isCapable: Bool
    /// Stands for "ESC [" in painted text until that is printed. Other text cannot guess it.
    private let colourMarker = "\u{E000}\(UInt64.random(in: .min ... .max)):"
    /// What Ctrl-C does now; nil when it simply ends the process.
    package var interrupt: (() -> Void)?
    /// The command was interrupted because of an error that has been printed. It exits with 1.
    package var isAborted = false
    private var kept: [UInt8] = []
    /// The lines on the screen that the next output replaces.
    private var barCount = 0
    /// Why results could not be written. Nothing more is written then.
    package private(set) var writeError: String?

    package init(
        out: Output, err: Output, input: Int32, inputIsTerminal: Bool, columns: Int = 80,
        environment: [String: String] = [:]
    ) {
        self.out = out
        self.err = err
        self.input = input
        self.inputIsTerminal = inputIsTerminal
        self.columns = columns
        isCapable = environment["TERM"] != "dumb"
        allowsColour = (environment["NO_COLOR"] ?? "").isEmpty && isCapable
    }

    /// The process's own.
    package static func standard(environment: [String: String]) -> Terminal {
        let terminal = Terminal(
            out: Output(isTerminal: isatty(1) == 1) { Descriptor.write($0, to: 1) },
            err: Output(isTerminal: isatty(2) == 1) { Descriptor.write($0, to: 2) },
            input: 0, inputIsTerminal: isatty(0) == 1, columns: Descriptor.columns(of: 2) ?? 80,
            environment: environment)
        terminal.measure = { Descriptor.screen(of: 1) }
        if let keys = EventLoop::Keyboard(on: 0) {
            terminal.keyboard = Keyboard(
                begin: { keys.begin() }, next: { keys.next() }, end: { keys.end() })
            terminal.keyboard?.beginRaw = { keys.beginRaw() }
        }
        return terminal
    }

    // MARK: Results

    /// Prints text and a newline.
    package func print(_ line: String) { write(Array(displayed(line).utf8) + [0x0A]) }

    /// Prints data, such as a value or a file.
    package func print(_ bytes: [UInt8]) {
        write(out.isTerminal ? Array(TerminalText.escape(bytes, keepingLayout: true).utf8) : bytes)
    }

    /// Takes the result of a direct write to `out`.
    package func record(writeError reason: String?) { writeError = writeError ?? reason }

    /// Prints JSON, or a part of it. JSON's own escapes keep its meaning on a terminal.
    package func print(json bytes: [UInt8]) {
        guard out.isTerminal else { return write(bytes) }
        var text = ""
        for scalar in String(decoding: bytes, as: UTF8.self).unicodeScalars {
            if scalar != "\n", TerminalText.isControl(scalar) {
                text += "\\u" + ("000" + String(scalar.value, radix: 16)).suffix(4)
            } else {
                text.unicodeScalars.append(scalar)
            }
        }
        write(Array(text.utf8))
    }

    /// Escapes control characters, and turns the markers of `paint` into escape sequences.
    private func displayed(_ text: String) -> String {
        let escaped = TerminalText.escape(text, keepingLayout: true)
        guard out.isTerminal else { return escaped }
        return String(
            decoding: Array(escaped.utf8).replacing(colourMarker.utf8, with: "\u{1B}[".utf8),
            as: UTF8.self)
    }

    /// Buffers small pieces until `flush`.
    private func write(_ bytes: [UInt8]) {
        guard writeError == nil else { return }
        kept += bytes
        if kept.count >= Limits.outputBlock || out.isTerminal { flush() }
    }

    package func flush() {
        guard !kept.isEmpty, writeError == nil else { return }
        eraseBar()
        writeError = out.write(kept)
        kept.removeAll(keepingCapacity: true)
    }

    // MARK: Talk

    /// A line on standard error, in order with the results.
    package func printError(_ line: String) {
        flush()
        eraseBar()
        _ = err.write(Array(displayed(line).utf8) + [0x0A])
    }

    /// The one line that changes: on a terminal only.
    package func show(bar: String) { show(bars: [bar]) }

    /// Whether several lines can change in place.
    package var canRedraw: Bool { err.isTerminal && isCapable }

    /// Replaces the lines that change. More than one needs `canRedraw`.
    package func show(bars: [String]) {
        guard err.isTerminal else { return }
        flush()
        let text = bars.map { TerminalText.escape($0).prefix(columns - 1) }.joined(separator: "\n")
        _ = err.write(Array((barErasure + text).utf8))
        barCount = bars.count
    }

    package func eraseBar() {
        guard barCount > 0 else { return }
        _ = err.write(Array(barErasure.utf8))
        barCount = 0
    }

    private var barErasure: String {
        "\r\u{1B}[K" + String(repeating: "\u{1B}[A\u{1B}[K", count: max(0, barCount - 1))
    }

    // MARK: The whole screen

    /// Where keys come from, one by one and unseen.
    package struct Keyboard {
        package var begin: () -> Bool
        /// The next key that was typed, if there is one.
        package var next: () -> UInt8?
        package var end: () -> Void
        /// From now on each key is only a byte, until `end`.
        package var beginRaw: () -> Bool = { false }

        package init(
            begin: @escaping () -> Bool, next: @escaping () -> UInt8?, end: @escaping () -> Void
        ) {
            self.begin = begin
            self.next = next
            self.end = end
        }
    }

    package var size: (columns: Int, rows: Int) { measure() ?? (columns, 24) }

    /// Takes the screen for itself; false when it cannot be had.
    package func beginKeys() -> Bool {
        guard isCapable, let keyboard, keyboard.begin() else { return false }
        isFull = true
        write(Array("\u{1B}[?1049h\u{1B}[?25l".utf8))
        flush()
        return true
    }

    package func key() -> UInt8? { isFull ? keyboard?.next() : nil }

    package func endKeys() {
        guard isFull else { return }
        isFull = false
        write(Array("\u{1B}[?25h\u{1B}[?1049l".utf8))
        flush()
        keyboard?.end()
    }

    /// Somebody else's terminal is shown here, and gets the keys.
    package func beginRaw() -> Bool {
        flush()
        return keyboard?.beginRaw() ?? false
    }

    package func endRaw() { keyboard?.end() }

    /// Writes these lines over what was there.
    package func paintScreen(_ lines: [String]) {
        let text = lines.map { displayed($0) + "\u{1B}[K" }.joined(separator: "\r\n")
        write(Array(("\u{1B}[H" + text + "\u{1B}[J").utf8))
        flush()
    }

    // MARK: Questions

    /// Somebody is there to be asked.
    package var canAsk: Bool { inputIsTerminal && err.isTerminal }

    /// Yes only when yes was typed.
    package func confirm(_ question: String) -> Bool {
        flush()
        eraseBar()
        _ = err.write(Array(displayed(question + " [y/N] ").utf8))
        let answer = Descriptor.readLine(from: input) ?? ""
        return ["y", "yes"].contains(answer.lowercased())
    }

    /// What is typed, without showing it.
    package func ask(secret question: String) -> String {
        flush()
        eraseBar()
        _ = err.write(Array(displayed(question).utf8))
        let answer = Descriptor.readSecret(from: input) ?? ""
        _ = err.write([0x0A])
        return answer
    }

    // MARK: Colour

    package enum Colour: String {
        case red = "31"
        case green = "32"
        case yellow = "33"
        case bold = "1"
    }

    /// Marks text that `print` shows in colour, if the terminal allows it.
    package func paint(_ text: String, _ colour: Colour) -> String {
        guard out.isTerminal, allowsColour else { return text }
        return "\(colourMarker)\(colour.rawValue)m\(text)\(colourMarker)0m"
    }
}
