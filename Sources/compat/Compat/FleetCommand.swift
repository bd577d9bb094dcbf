package import Base

/// One command of fleetctl, as a command of martlet.
package struct FleetCommand: Equatable, Sendable {
    package let verb: String
    package let options: Options
    package let operands: [String]

    package static let usage = """
        usage: fleetctl COMMAND [OPTIONS] [UNIT...]

          submit, load, start, stop, restart, unload, destroy   [--no-block] [--replace]
          list-machines, list-units, list-unit-files            [--fields LIST] [--no-legend] [--full]
          status, cat, journal [-f] [--lines N], ssh MACHINE|UNIT [COMMAND]

        The commands run as 'martlet unit' and 'martlet machine' do, with the same configuration.
        """

    private static let syntax = Options.Syntax(
        switches: """
            no-block replace no-legend l:full f:follow sudo debug h:help version sign A:forward-agent \
            strict-host-key-checking
            """,
        valued: """
            fields lines output block-attempts endpoint driver etcd-key-prefix request-timeout \
            ssh-username ssh-port ssh-timeout known-hosts-file tunnel machine unit
            """)

    package init(_ words: [String]) throws(Failure) {
        let global = try Options(words, FleetCommand.syntax)
        verb = global.has("version") ? "version" : global.operands.first ?? "help"
        options = try Options(
            Array(global.operands.dropFirst()), FleetCommand.syntax, interspersed: verb != "ssh")
        operands = options.operands
        let endpoint = global["endpoint"] ?? ""
        let isLocal =
            endpoint.isEmpty
            || ["unix:", "//127.0.0.1", "//localhost"].contains { endpoint.contains($0) }
        guard isLocal, global["tunnel"]?.isEmpty != false else {
            throw Failure("to manage another cluster, use 'martlet' with its config file")
        }
    }

    /// The arguments of martlet for a verb that is neither `ssh` nor a list.
    package func arguments() throws(Failure) -> [String] {
        let flag = { (name: String) in options.has(name) ? ["--" + name] : [] }
        let own: [String] =
            switch verb {
            case "submit", "load", "start": flag("no-block") + flag("replace")
            case "stop", "restart", "unload": flag("no-block")
            case "destroy": flag("no-block") + ["--yes"]
            case "status", "cat", "verify": []
            case "journal": flag("follow") + (options["lines"].map { ["--lines", $0] } ?? [])
            default: throw Failure("unknown command '\(verb)'. See 'fleetctl help'", exitCode: 2)
            }
        return ["unit", verb] + own + ["--"] + operands
    }

    /// The table of a `list-` verb. `query` runs martlet with `--json`.
    package func table(_ query: ([String]) throws(Failure) -> [JSON]) throws(Failure) -> [String] {
        let machines = try query(["machine", "list"]).filter { $0["there"]?.isTrue == true }
        let text = { (row: JSON, name: String) in row[name]?.text ?? "" }
        if verb == "list-machines" {
            let rows = machines.map { row in
                let labels = (row["labels"]?.items ?? []).compactMap(\.text).sorted()
                return [
                    "machine": text(row, "machine"), "ip": text(row, "address"),
                    "metadata": labels.joined(separator: ","),
                ]
            }
            return try format(rows, "machine,ip,metadata")
        }
        let addresses = Dictionary(machines.map { (text($0, "machine"), text($0, "address")) }) {
            $1
        }
        let label = { (place: JSON) in
            text(place, "machine") + (addresses[text(place, "machine")].map { "/" + $0 } ?? "")
        }
        let units = try query(["unit", "list"])
        if verb == "list-units" {
            let rows = units.flatMap { unit in
                (unit["machines"]?.items ?? []).map { place in
                    [
                        "unit": text(unit, "unit"), "machine": label(place), "load": "loaded",
                        "active": text(place, "active"), "sub": text(place, "sub"),
                    ]
                }
            }
            return try format(rows, "unit,machine,active,sub", more: ["load"])
        }
        let places = Dictionary(units.map { (text($0, "unit"), $0["machines"]?.items ?? []) }) {
            $1
        }
        let rows = try query(["unit", "list-files"]).map { file in
            let placed = places[text(file, "unit")] ?? []
            return [
                "unit": text(file, "unit"), "hash": text(file, "hash"),
                "dstate": text(file, "target"),
                "state": placed.isEmpty ? "inactive" : text(file, "target"),
                "target": placed.count > 1 ? "global" : placed.first.map(label) ?? "",
            ]
        }
        return try format(rows, "unit,hash,dstate,state,target")
    }

    /// Columns are aligned with tabs, as fleetctl's are.
    private func format(_ rows: [[String: String]], _ usual: String, more: [String] = [])
        throws(Failure) -> [String]
    {
        let split = { (list: String) in list.split(separator: ",").map(String.init) }
        let fields = split(options["fields"] ?? usual)
        for field in fields where !(split(usual) + more).contains(field) {
            throw Failure("Invalid key in output format: \"\(field)\"")
        }
        let body = rows.map { row in
            fields.map { row[$0]?.isEmpty == false ? TerminalText.escape(row[$0]!) : "-" }
        }
        let cells = (options.has("no-legend") ? [] : [fields.map { $0.uppercased() }]) + body
        let stops = fields.indices.map { column in
            (cells.map { $0[column].count }.max() ?? 0) / 8 + 1
        }
        return cells.map { row in
            zip(row.dropLast(), stops).map {
                $0 + String(repeating: "\t", count: $1 - $0.count / 8)
            }
            .joined() + (row.last ?? "")
        }
    }
}
