package import Base

/// The arguments of `rkt run`.
package struct RktRun: Equatable, Sendable {
    package let options: Options
    package let image: String
    private let arguments: [String]

    /// One syntax serves all verbs, because rkt takes its global options anywhere.
    package static let syntax = Options.Syntax(
        switches: """
            debug inherit-env interactive trust-keys-from-https insecure-skip-verify no-overlay \
            mds-register no-store store-only readonly-rootfs full no-legend force root quiet h:help \
            skip-fingerprint-review insecure-allow-http private-users mark-only
            """,
        valued: """
            insecure-options uuid-file-save uuid-file net dns dns-search dns-opt hostname hosts-entry \
            set-env set-env-file environment volume mount exec port name user group working-dir \
            memory cpu caps-retain caps-remove signature pull-policy prefix grace-period \
            expire-prepared stage1-name stage1-path stage1-url stage1-from-dir stage1-image dir
            """)

    /// `words` has the verb first.
    package init(_ words: [String]) throws(Failure) {
        let split = words.firstIndex(of: "--") ?? words.endIndex
        let rest = words[split...].dropFirst()
        arguments = Array(rest.prefix { $0 != "---" })
        let before = Array(words[..<split] + rest.dropFirst(arguments.count + 1))
        // A bare --net selects the default network.
        let own = before.filter { $0 != "--net" }
        options = try Options(own, RktRun.syntax, interspersed: true)
        guard options.operands.count == 2 else {
            throw Failure("specify one image; pods with several apps are not supported")
        }
        image = options.operands[1]
    }

    /// The options and operands of `podman run`. `labels` are the image's.
    package func podmanOptions(
        image: String, uuid: String, labels: JSON?, environment: [String]
    ) throws(Failure) -> Options {
        // As under rkt's stage 1, the app is not process 1 and gets the default signal handlers.
        let fixed = ["--name=rkt-\(uuid)", "--init", "--label=rkt.uuid=\(uuid)"]
        var run = try Options(fixed, Options.Syntax(switches: "init", isOpen: true))
        let app = image.split(separator: "/").last?.prefix { $0 != ":" } ?? ""
        run.add("label", "rkt.app=\(options["name"] ?? String(app))")
        let isFly = options.all.contains { $0.name.hasPrefix("stage1") && $0.value.contains("fly") }
        if isFly { run.add("privileged", "true") }
        if let network = isFly ? "host" : options["net"], !network.hasPrefix("default") {
            run.add("network", network)
        }
        if options.has("inherit-env") {
            let own = ["PATH", "HOME", "NOTIFY_SOCKET", "JOURNAL_STREAM"]
            for name in environment where !own.contains(name) { run.add("env", name) }
        }
        for option in options.all where option.value != "host" {
            if let name = RktRun.renamed[option.name] { run.add(name, option.value) }
        }
        for entry in options.values("hosts-entry") {
            let (address, host) = entry.halves(at: "=")
            if let host { run.add("add-host", "\(host):\(address)") }
        }
        if let user = options["user"] {
            run.add("user", user + (options["group"].map { ":" + $0 } ?? ""))
        }
        if options.has("interactive") { run.add("tty", "true") }
        try addPorts(to: &run, labels)
        try addVolumes(to: &run, labels)
        if let memory = options["memory"] { run.add("memory", memory.replacing("i", with: "")) }
        run.operands = [image] + arguments
        return run
    }

    private static let renamed = [
        "set-env": "env", "environment": "env", "set-env-file": "env-file", "exec": "entrypoint",
        "dns": "dns", "dns-search": "dns-search", "dns-opt": "dns-option", "hostname": "hostname",
        "working-dir": "workdir", "readonly-rootfs": "read-only", "interactive": "interactive",
        "caps-retain": "cap-add", "caps-remove": "cap-drop",
    ]

    /// `NAME:[ADDRESS:]PORT`; the ports of a Docker image have names such as `80-tcp`.
    private func addPorts(to run: inout Options, _ labels: JSON?) throws(Failure) {
        for port in options.values("port") {
            let (name, host) = port.halves(at: ":")
            let inner = labels?[AppImage.portLabel + name]?.text ?? name.replacing("-", with: "/")
            guard let host, UInt16(inner.halves(at: "/").head) != nil else {
                throw Failure("the image has no port '\(name)', or --port has no host port")
            }
            run.add("publish", "\(host):\(inner)")
        }
    }

    private func addVolumes(to run: inout Options, _ labels: JSON?) throws(Failure) {
        func fields(_ text: String) -> [String: String] {
            let pairs = text.split(separator: ",").map { String($0).halves(at: "=") }
            return Dictionary(
                pairs.map { $0.tail == nil ? ("name", $0.head) : ($0.head, $0.tail!) }
            ) {
                $1
            }
        }
        let mounts = options.values("mount").map(fields)
        let volumes = options.values("volume").map(fields)
        for mount in mounts where !volumes.contains(where: { $0["name"] == mount["volume"] }) {
            throw Failure(
                "--mount names the volume '\(mount["volume"] ?? "")', which is not defined")
        }
        for volume in volumes {
            let name = volume["name"] ?? ""
            var targets = mounts.filter { $0["volume"] == name }.compactMap { $0["target"] }
            if let declared = labels?[AppImage.mountLabel + name]?.text { targets.append(declared) }
            guard !targets.isEmpty else {
                throw Failure(
                    "the volume '\(name)' has no mount point; add --mount volume=\(name),target=PATH"
                )
            }
            let mode = volume["readOnly"] == "true" ? ":ro" : ""
            for target in Set(targets).sorted() {
                run.add("volume", volume["source"].map { "\($0):\(target)\(mode)" } ?? target)
            }
        }
    }
}

extension Options {
    /// Whether rkt's `--insecure-options` turns off this check.
    package func skips(_ check: String) -> Bool {
        let listed = values("insecure-options").flatMap { $0.split(separator: ",") }
        return has("insecure-skip-verify")
            || listed.contains { $0 == check || $0 == "all" || $0 == "all-fetch" }
    }
}
