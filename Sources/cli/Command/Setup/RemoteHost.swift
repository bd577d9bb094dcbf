internal import Base
internal import CommandBase
internal import Daemon
internal import EventLoop
internal import Join

/// Runs the script on one machine. The script and all that it is given go through ssh's input.
final class RemoteHost {
    /// As the operator has typed it.
    let destination: String
    /// The last call, for its progress.
    private(set) var call: SSHCall?
    private let script: [UInt8]
    private let session: CommandContext
    /// The image has this user in place of the old system's.
    private var isCore = false

    /// They turn off what an interactive login may have in the user's configuration. A shared
    /// connection would not notice a reboot.
    private static let options = [
        "ControlPath=none", "RemoteCommand=none", "RequestTTY=no", "ClearAllForwardings=yes",
        "ForwardAgent=no", "ForwardX11=no", "ConnectTimeout=30", "ServerAliveInterval=5",
        "ServerAliveCountMax=12",
    ].flatMap { ["-o", $0] }

    init(_ destination: String, script: [UInt8], _ session: CommandContext) {
        (self.destination, self.script, self.session) = (destination, script, session)
    }

    var host: String {
        destination.lastIndex(of: "@").map { String(destination[$0...].dropFirst()) } ?? destination
    }

    func run(
        _ words: [String], input: [UInt8] = [], path: String? = nil,
        then: @escaping (SSHCall.Outcome) -> Void
    ) {
        let quoted = words.map { "'" + $0.replacing("'", with: #"'\''"#) + "'" }
        let text = Array("set -- \(quoted.joined(separator: " "))\n".utf8) + script
        // Every login shell reads this line alike. dd leaves the rest of the input to the script.
        let command =
            #"sh -c '[ $(id -u) = 0 ] || set -- sudo -n; exec "$@" sh -c "eval \"\$(dd bs=1 count=\#(text.count) 2>/dev/null)\"" "$SSH_CONNECTION"'"#
        let attempt = { [self] (asCore: Bool, then: @escaping (SSHCall.Outcome) -> Void) in
            let arguments =
                RemoteHost.options + ["-o", "BatchMode=yes"] + (asCore ? ["-l", "core"] : [])
            call = SSHCall(
                arguments + ["--", destination, command], input: text + input, path: path, session,
                then: then)
        }
        attempt(isCore) { [self] first in
            guard first.isDenied else { return then(first) }
            attempt(!isCore) { [self] second in
                if !second.isLost { isCore.toggle() }
                then(second.isLost ? first : second)
            }
        }
    }

    /// Lets ssh ask the user whether to trust the host's key.
    func introduce() {
        _ = Subprocess.foreground(
            ["ssh"] + RemoteHost.options + ["--", destination, "true"], output: .nothing)
    }

    /// The address to which ssh connects; nil if it uses a proxy or another port.
    func findAddress(then: @escaping (String?) -> Void) {
        call = SSHCall(["-G", "--", destination], session) { [session] outcome in
            let lines = outcome.output.split(separator: "\n")
            guard lines.contains("port 22"),
                !lines.contains(where: {
                    $0.hasPrefix("proxyjump ") || $0.hasPrefix("proxycommand ")
                }),
                let name = lines.first(where: { $0.hasPrefix("hostname ") })?.split(separator: " ")
                    .last
            else { return then(nil) }
            session.loop.resolve(String(name)) { all in
                then(all.first { !$0.contains(":") } ?? all.first)
            }
        }
    }
}

extension SSHCall.Outcome {
    fileprivate var isDenied: Bool { isLost && errors.contains("Permission denied") }

    var isUnknownHost: Bool {
        isLost && errors.contains("Host key verification failed") && !errors.contains("HAS CHANGED")
    }

    /// ssh has reached the machine, so waiting will not help.
    var isRefusal: Bool { !isLost || errors.contains("Host key verification failed") }

    /// The error of a first contact, with what to do about it.
    var advice: String {
        let reason = error ?? "it does not run the commands that it is sent"
        if isUnknownHost { return "its host key is not known. Log in once with ssh, to accept it" }
        if errors.contains("HAS CHANGED") {
            return
                "its host key has changed. If it was reinstalled, remove the old key with 'ssh-keygen -R'"
        }
        if isDenied {
            return "\(reason) The login must need no password: use 'ssh-copy-id' and 'ssh-add'"
        }
        return errors.contains("sudo")
            ? "\(reason). Log in as root, or allow sudo without a password" : reason
    }
}
