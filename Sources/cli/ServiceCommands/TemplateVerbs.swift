package import ArgumentParser
internal import Base
internal import Client
package import CommandBase
internal import EventLoop
internal import TemplateFiles
internal import Templates

package struct TemplateNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        CommandConfiguration(
            commandName: "template",
            abstract: "Render configuration files from templates and cluster data.",
            discussion: """
                'martlet-discovery --templates /etc/martlet/templates' keeps the rendered files \
                up to date. Each is described by a file NAME.conf in that directory, with 'key = \
                value' lines:

                template = FILE: the template, as an absolute path or relative to the .conf file.

                target = FILE: the file to write. It is replaced atomically, and left unchanged \
                on any error.

                keys = PATH: a key or directory of 'martlet keys' that the template may read. A \
                change to it renders the template again. May be repeated.

                store-keys = PREFIX: the same for the keys of 'martlet store' with this prefix.

                prefix = TEXT: prepended to all of these keys, and hidden from the template.

                check = COMMAND: validates the new file before it replaces the target; {{.src}} \
                is its temporary path.

                reload = COMMAND: runs after the target has changed. It is retried until it \
                succeeds, even across a restart.

                owner = USER:GROUP, mode = 0644: the target's owner and mode. Default: those of \
                the existing file, or the daemon's user and 0644.

                timeout = 30s: the time limit for each command.

                confd's resources work unchanged: conf.d/NAME.toml in that directory, with the \
                template in templates/. They have src, dest, keys, prefix, mode, uid, gid, owner, \
                group, check_cmd and reload_cmd, and read both kinds of keys. Of a confd.toml \
                beside conf.d, prefix, sync-only and backend (etcd or etcdv3) apply.

                Templates are Go's text/template with confd's functions: {{getv "/key"}}, {{getv "/key" "default"}}, {{range \
                gets "/dir/*"}}{{.Key}} {{.Value}}{{end}}, {{if exists "/key"}} … {{else}} … \
                {{end}}, {{with}}, {{define}}, {{template}}, {{$name := …}}, {{a | b}}, {{/* comments */}}, and {{- -}} to \
                trim whitespace.

                {{range service "web"}}{{.Address}}:{{.Port}}{{end}} iterates over the healthy \
                instances of a service; each has .Name, .Address, .Port, .Machine, .Unit, .Zone, \
                .Weight, .Tags and .Meta. {{range services}} iterates over the service names.

                Keys and services: getv get gets getvs exists ls lsdir service services. A \
                missing key is an error, never an empty string.

                Strings and data: base dir split join toUpper toLower contains replace trimSuffix \
                base64Encode base64Decode atoi parseBool json jsonArray map seq reverse \
                sortByLength sortKVByLength add sub mul div mod.

                The machine: getenv fileExists lookupIP lookupIPV4 lookupIPV6 lookupSRV datetime. \
                A time has the methods Format, String, UTC, Local, Unix, UnixMilli, UnixMicro, \
                UnixNano, Year, Month, Day, YearDay, Weekday, Hour, Minute, Second and Nanosecond.

                Go's: printf print println len index slice and or not eq ne lt le gt ge html js \
                urlquery.

                Limits: \(Templates::Limits.template >> 20) MiB per template, \
                \(Templates::Limits.output >> 20) MiB of output and \(Templates::Limits.steps) \
                evaluation steps. Each loop iteration, each value and each item that a function \
                produces costs one step; long strings and searches over many keys cost more.
                """, subcommands: [TemplateRenderVerb.self])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

package struct TemplateRenderVerb: Verb {
    package static let examples = [
        Example(
            "Print the rendered file", "martlet template render /etc/martlet/templates/web.conf"),
        Example(
            "Show how the target would change",
            "martlet template render /etc/martlet/templates/web.conf --diff"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "render", "Render a template to standard output.",
            more: "Does not write the target, and runs neither the check nor the reload command. "
                + "In a diff and on a terminal, control characters are shown as \\xNN.")
    }

    @Argument(help: "The template's .conf file, or confd's .toml file.") package var file: String
    @Flag(help: "Print a diff against the current target instead.") package var diff = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let order: TemplateResource
        do {
            order = try TemplateResource(loading: file)
        } catch {
            throw .failed(error.lines.joined(separator: "\nmartlet: "))
        }
        for warning in order.warnings { session.note(TerminalText.escape(warning)) }
        do {
            let template = try order.readTemplate()
            let new = try filled(template, order, session)
            let old = diff || session.isJSON ? try order.current() : []
            let names = (order.target, "\(order.target) (new)")
            let text = diff ? Difference.unified(old, new, names: names) : new
            guard !session.isJSON else {
                return session.print(
                    Rendering.object([
                        ("target", .string(order.target)), ("changed", .bool(old != new)),
                        Rendering.bytes(diff ? "diff" : "text", text),
                    ]))
            }
            let isForPeople = diff || session.terminal.out.isTerminal
            session.terminal.print(
                isForPeople ? Array(TerminalText.escape(text, keepingLayout: true).utf8) : text)
        } catch {
            throw .failed(error.message)
        }
    }

    private func filled(
        _ template: Template, _ order: TemplateResource, _ session: CommandContext
    ) throws(TemplateResourceError) -> [UInt8] {
        let client: Client
        do throws(CommandError) { client = try session.client() } catch {
            throw TemplateResourceError(message: error.message)
        }
        let gathering = TemplateDataSource(client, order, services: template.asksForServices) {}
        defer { gathering.cancel() }
        try load(gathering, session)
        do throws(TemplateFault) {
            var data = gathering.snapshot()
            while true {
                switch try template.evaluate(with: data) {
                case .rendered(let bytes):
                    if case .partlyDenied(let why) = gathering.status {
                        session.note(TerminalText.escape(why))
                    }
                    return bytes
                case .needs(let queries):
                    data.host.answers.merge(HostReader.answers(to: queries)) { $1 }
                }
            }
        } catch {
            throw TemplateResourceError(message: error.description)
        }
    }

    private func load(
        _ source: TemplateDataSource, _ session: CommandContext
    ) throws(TemplateResourceError) {
        _ = session.loop.run(for: session.retryPolicy.timeout ?? CommandBase.Limits.timeout) {
            if case .denied = source.status { true } else { source.isLoaded }
        }
        guard !source.isLoaded else { return }
        switch source.status {
        case .denied(let why): throw TemplateResourceError(message: why)
        case .unavailable(let why):
            throw TemplateResourceError(message: "cannot read the template's data: \(why)")
        case .current, .partlyDenied:
            throw TemplateResourceError(message: "cannot read the template's data: timed out")
        }
    }
}
