package import ArgumentParser

/// The options that every command accepts, before or after its name: which cluster to connect to,
/// with which credentials and timeout, and whether to print JSON.
package struct GlobalOptions: ParsableArguments {
    @Option(
        help: GlobalOptions.help(
            "Comma-separated addresses of the store: 'host:port', '[v6]:port' or 'unix:/path'. "
                + "Default: MARTLET_HOST, then the config file, then unix:\(Program.socket).",
            "addresses"))
    package var host: String?

    @Option(
        help: GlobalOptions.help(
            "Config file with the keys 'store', 'ca-file', 'cert-file' and 'key-file'. Default: "
                + "MARTLET_CONFIG; then, unless --host or MARTLET_HOST is set, "
                + "~/.config/martlet/config or \(ClientConfig.machinePath).", "file"))
    package var config: String?

    @Option(
        help: GlobalOptions.help(
            "Use the cluster of this name, whose config file is "
                + "~/.config/martlet/contexts/NAME/config. Default: MARTLET_CONTEXT.", "name"))
    package var context: String?

    @Option(
        help: GlobalOptions.help(
            "CA certificate (PEM) to verify the server with. Enables TLS 1.3 on TCP connections. "
                + "Default: MARTLET_CA, then the config file, then no TLS.", "file"))
    package var ca: String?

    @Option(
        help: GlobalOptions.help(
            "Client certificate for TLS. Default: MARTLET_CERT, then the config file.", "file"))
    package var cert: String?

    @Option(
        help: GlobalOptions.help(
            "Private key of the client certificate. Default: MARTLET_KEY, then the config file.",
            "file"))
    package var key: String?

    @Option(
        help: GlobalOptions.help(
            "How long to wait, such as '500ms', '5s' or '2m'; at most 24h. Default: 5s for a "
                + "request; longer for commands that wait or transfer data.", "duration"))
    package var timeout: DurationArgument?

    @Option(
        help: GlobalOptions.help(
            "User to authenticate as. Prompts for the password if none is given. Default: "
                + "MARTLET_USER.", "name[:password]"))
    package var user: String?

    @Option(
        name: .customLong("password-file"),
        help: GlobalOptions.help(
            "Read the password from the first line of this file. Default: MARTLET_PASSWORD_FILE.",
            "file"))
    package var passwordFile: String?

    @Option(
        help: GlobalOptions.help(
            "Namespace of unit names that have none: with 'shop', 'web' means "
                + "'shop:web.service'. Default: MARTLET_NAMESPACE.", "name"))
    package var namespace: String?

    @Flag(help: GlobalOptions.help("Print JSON, one value per line."))
    package var json = false

    package init() {}

    /// The options above that take a value. `CommandLookup` needs them before the parser has run.
    package static let namesWithValue = [
        "--host", "--config", "--context", "--ca", "--cert", "--key", "--timeout", "--user",
        "--password-file",
        "--namespace",
    ]

    /// Runs `render` with the global options hidden from help.
    ///
    /// ArgumentParser has one visibility for help, completion scripts and spelling suggestions, and
    /// only help should leave these options out. It rereads the declarations for each use.
    package static func hidden(in render: () -> String) -> String {
        isHidden.withValue(true, operation: render)
    }

    private static let isHidden = TaskLocal(wrappedValue: false)

    private static func help(_ text: String, _ valueName: String? = nil) -> ArgumentHelp {
        ArgumentHelp(text, valueName: valueName, visibility: isHidden.get() ? .hidden : .default)
    }
}
