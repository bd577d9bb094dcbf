internal import Base
internal import YAML

/// Reads `bootcmd`, `runcmd` and scripts. Each becomes a file that only root can read, because it may
/// hold secrets, and a unit that runs it.
extension Reader {
    private static let scriptDirectory = Paths.records + "/scripts"

    mutating func readCommands(
        _ top: [String: YAML], scripts: [UserData.Script], units: [CloudConfig.Unit]
    ) {
        var named: [(name: String, script: UserData.Script)] = []
        for key in ["bootcmd", "runcmd"] {
            let commands = list(top[key], key).compactMap { command($0, key) }
            guard let line = top[key]?.line, !commands.isEmpty else { continue }
            let text = (["#!/bin/sh"] + commands).map { $0 + "\n" }.joined()
            named.append(
                (key, .init(bytes: Array(text.utf8), line: line, runsAtEveryBoot: key == "bootcmd"))
            )
        }
        for (index, script) in scripts.enumerated() {
            named.append(("script-\(index + 1)", prepared(script)))
        }
        var others = (units + generatedUnits).filter { $0.command != nil && $0.command != .stop }
        var previous: [Bool: String] = [:]
        for (name, script) in named {
            let unit = "martlet-\(name).service"
            // A unit that names this one has chosen the order itself.
            others.removeAll { $0.content?.contains(unit) == true }
            let order = "\(script.runsAtEveryBoot ? "Before" : "After")="
            let settings =
                others.map { order + $0.name }
                + (previous.updateValue(unit, forKey: script.runsAtEveryBoot).map {
                    ["After=\($0)"]
                } ?? [])
                + (script.runsAtEveryBoot ? [] : previous[true].map { ["After=\($0)"] } ?? [])
            add(script, named: name, order: settings)
        }
    }

    /// A string is a line of shell, and a list is a command with its arguments.
    private mutating func command(_ item: YAML, _ key: String) -> String? {
        guard !item.isMapping else {
            error(
                item.line, "an item of '\(key)' is read as a mapping; quote a command that has ': '"
            )
            return nil
        }
        guard let words = item.items else { return text(item, key) }
        return words.compactMap { text($0, key) }.map { "'\($0.replacing("'", with: #"'\''"#))'" }
            .joined(separator: " ")
    }

    /// With its variables replaced, and with Unix line ends if its first line lacks them.
    private mutating func prepared(_ script: UserData.Script) -> UserData.Script {
        var script = script
        let marker = Array("#cloud-boothook".utf8)
        if script.bytes.starts(with: marker) {
            script.bytes = Array(script.bytes.drop { $0 != 0x0A }.dropFirst())
        }
        if script.bytes.prefix(while: { $0 != 0x0A }).last == 0x0D {
            script.bytes = TextFile.normalizingLineEnds(script.bytes)
        }
        if let text = String(validating: script.bytes, as: UTF8.self) {
            script.bytes = Array(substituted(text, line: script.line).utf8)
        }
        if !script.bytes.starts(with: "#!".utf8) {
            script.bytes = "#!/bin/sh\n".utf8 + script.bytes
        }
        return script
    }

    private mutating func add(_ script: UserData.Script, named name: String, order: [String]) {
        let path = "\(Reader.scriptDirectory)/\(name)"
        generatedFiles.append(
            CloudConfig.File(path: path, content: script.bytes, mode: 0o700, line: script.line))
        // The copy records which text has run to its end.
        let once = [
            "ExecCondition=/bin/sh -c '! cmp -s \(path) \(path).done'",
            "ExecStartPost=/bin/cp -p \(path) \(path).done",
        ]
        let network = ["Wants=network-online.target", "After=network-online.target"]
        // Otherwise it would follow local-fs.target, and so the mounts that it must precede.
        let early = ["DefaultDependencies=no"]
        let variables =
            [Paths.environment] + generatedFiles.map(\.path).filter { $0 == Paths.proxy }
        let environment =
            ["Environment=HOME=\(Paths.rootHome)"] + variables.map { "EnvironmentFile=-\($0)" }
        let lines =
            ["[Unit]", "Description=Commands of the cloud-config (\(name))"]
            + (script.runsAtEveryBoot ? early : network) + order
            + ["", "[Service]", "Type=oneshot", "RemainAfterExit=yes", "KillMode=process"]
            + environment
            + ["ExecStart=\(path)"] + (script.runsAtEveryBoot ? [] : once)
        generatedUnits.append(
            CloudConfig.Unit(
                name: "martlet-\(name).service", content: lines.map { $0 + "\n" }.joined(),
                command: .start, line: script.line, script: script.bytes))
    }
}
