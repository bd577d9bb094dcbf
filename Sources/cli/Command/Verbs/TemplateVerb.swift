package import ArgumentParser
internal import Base
internal import Client
internal import EventLoop
internal import TemplateFiles
internal import Templates

package struct TemplateNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        CommandConfiguration(
            commandName: "template",
            abstract: "Files of this machine, made of templates and of what the cluster knows.",
            discussion: """
                'martlet-discovery --templates /etc/martlet/templates' keeps them up to date: it has a \
                file NAME.conf there for each, with lines 'key = value':

                template = FILE: the text with gaps, beside the .conf or anywhere.

                target = FILE: what is made of it. It is replaced in one movement, and stays as it is \
                when anything is wrong.

                keys = PATH: a directory or file of the tree ('martlet keys') that the template may look \
                up, and with which it changes. May be repeated.

                store-keys = PREFIX: the same for keys of 'martlet store' that begin like this.

                prefix = TEXT: stands before all of these, and is not seen in the template.

                check = COMMAND: says whether the new file is good; {{.src}} is its path until then.

                reload = COMMAND: tells a program of the new file. It is tried until it succeeds, also \
                after a restart.

                owner = USER:GROUP, mode = 0644: else they stay, or are ours and 0644. timeout = 30s: \
                for each command.

                In a template {{ }} encloses what confd's users know: {{getv "/key"}}, {{getv "/key" \
                "default"}}, {{range gets "/dir/*"}}{{.Key}} {{.Value}}{{end}}, {{if exists "/key"}} … \
                {{else}} … {{end}}, {{with}}, {{$name := …}}, {{a | b}}, {{/* remarks */}}, and {{- -}} \
                to leave out blanks.

                {{range service "web"}}{{.Address}}:{{.Port}}{{end}} goes through those who offer a \
                service and are well; each has .Name, .Address, .Port, .Machine, .Unit, .Zone, .Weight, \
                .Tags and .Meta. {{range services}} goes through their names.

                Functions: getv get gets getvs exists ls lsdir service services base dir split join \
                toUpper toLower contains replace trimSuffix base64Encode base64Decode json atoi add sub \
                mul div mod seq len index reverse and or not eq ne lt le gt ge. A key that is not there \
                is a mistake, and never an empty text.

                A template has at most \(Templates::Limits.template >> 20) MiB and makes at most \
                \(Templates::Limits.output >> 20) MiB, in \(Templates::Limits.steps) steps: one for \
                each round of a loop, each value and each item that a function makes, and more for long \
                texts and searches among many keys.
                """, subcommands: [TemplateRenderVerb.self])
    }
    @OptionGroup package var reach: Reach
    package init() {}
}

package struct TemplateRenderVerb: Verb {
    package static let examples = [
        Example(
            "What the file would be", "martlet template render /etc/martlet/templates/web.conf"),
        Example(
            "What would change in it",
            "martlet template render /etc/martlet/templates/web.conf --diff"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "render", "Print what a template makes now, and change nothing.",
            more: "No command of the file is run, and its target stays as it is.")
    }

    @Argument(help: "The .conf file that describes it.") package var file: String
    @Flag(help: "Only what would change in the target.") package var diff = false
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        let order: Order
        do throws(Order.Mistakes) {
            order = try Order(loading: file)
        } catch {
            throw .failed(error.lines.joined(separator: "\nmartlet: "))
        }
        do throws(OrderFault) {
            let template = try order.readTemplate()
            let new = try filled(template, order, session)
            let old = try order.current()
            let names = (order.target, "\(order.target) (new)")
            let text = diff ? Difference.unified(old, new, names: names) : new
            guard !session.isJSON else {
                return session.print(
                    Rendering.object([
                        ("target", .string(order.target)), ("changed", .bool(old != new)),
                        Rendering.bytes(diff ? "diff" : "text", text),
                    ]))
            }
            session.terminal.print(text)
        } catch {
            throw .failed(error.message)
        }
    }

    private func filled(
        _ template: Template, _ order: Order, _ session: Session
    ) throws(OrderFault) -> [UInt8] {
        let client: Client
        do throws(Complaint) { client = try session.client() } catch {
            throw OrderFault(message: error.message)
        }
        let gathering = Gathering(client, order, services: template.asksForServices) {}
        defer { gathering.cancel() }
        let patience = session.patience.timeout ?? Limits.timeout
        guard session.loop.run(for: patience, until: { gathering.isWhole }) else {
            throw OrderFault(
                message: "cannot read what the template needs: "
                    + (gathering.staleness ?? "no answer in time"))
        }
        do throws(TemplateFault) {
            return try template.filled(with: gathering.facts)
        } catch {
            throw OrderFault(message: error.description)
        }
    }
}
