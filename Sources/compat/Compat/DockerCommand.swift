/// A docker command line without its global options.
package struct DockerCommand: Equatable, Sendable {
    package let verb: String
    package let arguments: [String]

    private static let globals = Options.Syntax(
        switches: "D:debug v:version h:help tls tlsverify",
        valued: "H:host l:log-level config tlscacert tlscert tlskey")

    package init(_ words: [String]) throws(Failure) {
        let options = try Options(words, DockerCommand.globals)
        if let host = options["host"], !host.hasPrefix("unix://") {
            throw Failure("cannot use '\(host)': this docker runs containers on this machine only")
        }
        var rest = options.operands[...]
        if rest.first == "container", rest.count > 1, rest.dropFirst().first != "inspect",
            !["prune", "exists"].contains(rest.dropFirst().first)
        {
            rest.removeFirst()
        }
        let verb = rest.popFirst() ?? (options.has("version") ? "--version" : "--help")
        self.verb = ["ls": "ps", "list": "ps"][verb] ?? verb
        arguments = Array(rest)
    }

    /// The arguments of a verb that podman performs as it is.
    package var podmanArguments: [String] {
        let long = ["-format", "-force", "-time", "-signal", "-no-trunc", "-follow", "-filter"]
        return [verb]
            + arguments.map { word in
                let dashed = long.contains(word.halves(at: "=").head) ? "-" + word : word
                return verb == "inspect" ? dashed.replacing(".HostIp", with: ".HostIP") : dashed
            }
    }

    /// The options and the containers of `stop`, `kill`, `start`, `restart` or `exec`.
    package func parsed() throws(Failure) -> Options {
        let syntax =
            verb == "exec"
            ? Options.Syntax(
                switches: "d:detach i:interactive t:tty privileged help",
                valued: "e:env u:user w:workdir", isOpen: true)
            : Options.Syntax(
                switches: "a:attach i:interactive all ignore help", valued: "t:time s:signal",
                isOpen: true)
        return try Options(arguments, syntax, interspersed: verb != "exec")
    }
}
