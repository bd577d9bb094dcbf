import Base
import Compat
import Daemon
import EventLoop

/// `docker-credential-martlet`, which podman calls for a registry with a `password-command`; see
/// containers-auth.json(5). Nothing is cached, so a password is never older than its pull.
enum CredentialHelper {
    /// The cloud-config's commands and user names, by registry.
    private static let commands = "/etc/containers/password-commands.json"
    /// It is shorter than the time after which a pull counts as stalled.
    private static let timeoutSeconds = PullProgress.timeoutSeconds - 10

    /// The protocol has errors on standard output too.
    static func run(_ words: [String]) -> Int32 {
        do throws(Failure) {
            guard words == ["get"] else {
                throw Failure("only 'get' is supported: 'martlet.registries' sets this login")
            }
            let input = String(decoding: ThisProcess.readStandardInput(), as: UTF8.self)
            ThisProcess.print(try credentials(for: String(input.prefix { !$0.isNewline })).line)
            return 0
        } catch {
            ThisProcess.print(error.message)
            return error.exitCode
        }
    }

    private static func credentials(for registry: String) throws(Failure) -> JSON {
        let all = try? JSON(parsing: Array((ThisProcess.text(at: commands) ?? "").utf8))
        guard let user = all?[registry]?["username"]?.text,
            let command = all?[registry]?["command"]?.text
        else { throw Failure("'\(commands)' has no command for '\(registry)'") }
        // The command has podman's environment, with its proxy settings.
        let done = Subprocess.foreground(
            [
                "timeout", "--signal=KILL", "\(timeoutSeconds)", "/bin/bash",
                "-o", "pipefail", "-c", command,
            ], output: .piped, errors: .piped)
        var password = done.output[...]
        while password.last?.isNewline == true { password.removeLast() }
        guard done.status == 0, !password.isEmpty else {
            let reason =
                done.status == 0
                ? "printed no password"
                : done.exitCode == 137 ? "did not finish in time" : "failed: \(done.errors)"
            throw Failure("the password-command of '\(registry)' \(reason)")
        }
        return .object([
            .init("ServerURL", .string(registry)), .init("Username", .string(user)),
            .init("Secret", .string(String(password))),
        ])
    }
}
