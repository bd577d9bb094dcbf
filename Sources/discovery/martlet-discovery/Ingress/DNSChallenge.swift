import Base
import Daemon
import EventLoop
import IngressModel

/// The DNS challenge of one order. uacme runs `script`, which leaves its outcome in files.
struct DNSChallenge {
    private let hook: DNSHook
    private let host: String

    /// No host has this name, so it is not one of uacme's folders.
    private static let folder = Uacme.folder + "/.dns"
    private static let outputBytes = 4_096

    /// uacme's arguments are the step, the kind of challenge, the name, the token and the value.
    /// The operator's words are only split, and never read as shell code.
    static let script = """
        #!/bin/sh
        [ "$2" = dns-01 ] || exit 1
        [ "$1" = begin ] || exit 0
        set -f
        cd \(folder) && printf %s "$5" >value || exit 1
        { $DNS_HOOK "$5" </dev/null; printf %s $? >code; } 2>&1 | tail -c \(outputBytes) >output
        [ "$(cat code)" = 0 ]

        """

    init(_ hook: DNSHook, for host: String) { (self.hook, self.host) = (hook, host) }

    /// The variable that `script` needs.
    var variable: String { "DNS_HOOK=" + hook.command(.present, for: host).joined(separator: " ") }

    func prepare() throws(FileError) {
        try SmallFile.makeFolder(DNSChallenge.folder, mode: 0o700)
        for name in ["value", "code", "output"] {
            try SmallFile.replace("\(DNSChallenge.folder)/\(name)", [], mode: 0o600)
        }
    }

    /// Why the hook has not set the record. Nil if it has, or was not asked to.
    var failure: String? {
        guard !read("value").isEmpty else { return nil }
        return hook.failure(of: .present, code: Int32(read("code")), output: read("output"))
    }

    /// A hook that has failed may have set the record all the same. `then` gets why this has failed.
    func cleanUp(on loop: Loop, then: @escaping (String?) -> Void) {
        let value = read("value")
        guard !value.isEmpty else { return then(nil) }
        let command = Uacme.sandbox + hook.command(.cleanup, for: host) + [value]
        // The command has its own, shorter time limit.
        Subprocess.start(command, timeout: IngressLimits.orderTimeout, on: loop) {
            then(hook.failure(of: .cleanup, code: $0.exitCode, output: "\($0.output) \($0.errors)"))
        }
    }

    private func read(_ name: String) -> String {
        let path = "\(DNSChallenge.folder)/\(name)"
        let bytes = try? SmallFile.read(path, limit: DNSChallenge.outputBytes)
        return String(decoding: bytes ?? [], as: UTF8.self)
    }
}
