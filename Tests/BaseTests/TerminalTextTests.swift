import Base
import Testing

struct TerminalTextTests {
    @Test func escapesWhatATerminalWouldActOn() {
        #expect(TerminalText.escape("é\u{1B}[2J\r\n") == #"é\x1b[2J\x0d\x0a"#)
        #expect(TerminalText.escape("\u{9B}\u{202E}") == #"\xc2\x9b\xe2\x80\xae"#)
        #expect(TerminalText.escape([0x61, 0xFF, 0xE2, 0x80]) == #"a\xff\xe2\x80"#)
    }

    @Test func keepsLayoutOnRequest() {
        #expect(TerminalText.escape("a\tb\r\n", keepingLayout: true) == "a\tb\\x0d\n")
    }
}
