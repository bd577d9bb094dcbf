extension CommandContext {
    /// For the steps of a longer command. Their results are its progress, and its `--timeout` is not theirs.
    /// With a `config` file, no flag or variable chooses another cluster. The caller closes it.
    package convenience init(nestedIn outer: CommandContext, config: String? = nil) {
        let (terminal, environment) = (outer.terminal, outer.environment)
        var (options, variables) = (outer.globalOptions, environment)
        (options.json, options.timeout, options.namespace) = (false, nil, nil)
        variables["MARTLET_NAMESPACE"] = nil
        if let config {
            (options.config, options.context, options.host, options.user) = (config, nil, nil, nil)
            (options.ca, options.cert, options.key) = (nil, nil, nil)
            for name in ["HOST", "CA", "CERT", "KEY", "USER"] { variables["MARTLET_" + name] = nil }
        }
        let progress = Terminal(
            out: terminal.err, err: terminal.err, input: terminal.input,
            inputIsTerminal: terminal.inputIsTerminal, columns: terminal.columns,
            environment: environment)
        self.init(
            progress, options, environment: variables, daemonParsers: outer.daemonParsers,
            on: outer.loop)
        verbName = outer.verbName
    }
}
