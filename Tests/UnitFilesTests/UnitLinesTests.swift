import Testing
import UnitFiles

/// Tests/Rig/unit_files.py compares such cases with real systemd.
@Suite struct UnitLinesTests {
    @Test(arguments: [
        ("A=a \\ \nB=b", ["A=a \\", "B=b"]),
        ("A=a\\\t\nB=b", ["A=a\\", "B=b"]),
        ("A=a\\\\\nB=b", ["A=a\\\\", "B=b"]),
        ("A=a\\\\\\\nB=b", ["A=a\\\\ B=b"]),
        ("A=a\\\r\n  b\r\nB=b", ["A=a   b", "B=b"]),
        ("A=a\\\n\rb", ["A=a b"]),
        ("A=a\\\n\nB=b", ["A=a", "B=b"]),
        ("A=a\\\r\rB=b", ["A=a", "B=b"]),
        ("# c \\\nB=b", ["B=b"]),
        ("A=a\\\n ; c\nb", ["A=a b"]),
        ("A=a\0B=b", ["A=a", "B=b"]),
        ("A=a\u{2028}B=b\u{A0}", ["A=a\u{2028}B=b\u{A0}"]),
        ("\u{FEFF}[Unit]\nA=a", ["[Unit]", "A=a"]),
        ("\u{FEFF}# c\nA=a", ["A=a"]),
        ("#\u{301} c\nA=\u{600}\\\nb", ["A=\u{600} b"]),
    ])
    func linesEndWhereSystemdEndsThem(text: String, lines: [String]) {
        #expect(UnitLines(text).all.map(\.text) == lines)
    }
}
