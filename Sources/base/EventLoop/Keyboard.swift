internal import CUV
internal import Glibc

/// Keys of a terminal, one by one and without an echo. Ctrl-C stays what it is.
package final class Keyboard {
    private let descriptor: Int32
    private var usual: termios?

    /// Nil when the descriptor is no terminal.
    package init?(on descriptor: Int32) {
        guard isatty(descriptor) == 1 else { return nil }
        self.descriptor = descriptor
    }

    /// False when the terminal does not let itself be changed.
    package func begin() -> Bool {
        change {
            $0.c_lflag &= ~tcflag_t(ICANON | ECHO)
            // VTIME and VMIN: a read does not wait.
            $0.c_cc.5 = 0
            $0.c_cc.6 = 0
        }
    }

    /// Each key is only a byte, Ctrl-C too: another terminal makes something of it.
    package func beginRaw() -> Bool { change { unsafe cfmakeraw(&$0) } }

    private func change(_ body: (inout termios) -> Void) -> Bool {
        var settings = termios()
        guard usual == nil, unsafe tcgetattr(descriptor, &settings) == 0 else { return false }
        let before = settings
        body(&settings)
        guard unsafe tcsetattr(descriptor, TCSANOW, &settings) == 0 else { return false }
        usual = before
        return true
    }

    /// The next key that was typed, if there is one.
    package func next() -> UInt8? {
        var key: UInt8 = 0
        guard usual != nil else { return nil }
        return unsafe read(descriptor, &key, 1) == 1 ? key : nil
    }

    /// The terminal is again as it was.
    package func end() {
        guard var settings = usual.take() else { return }
        unsafe _ = tcsetattr(descriptor, TCSANOW, &settings)
    }
}
