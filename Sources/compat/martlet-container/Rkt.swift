import Base
import Compat
import Daemon
import EventLoop
import Glibc

/// `rkt`, performed by podman. A pod is one container, named after its UUID.
enum Rkt {
    private static let usage = """
        usage: rkt run [OPTIONS] IMAGE [--exec PROGRAM] [-- ARGUMENTS]
               rkt fetch IMAGE...       IMAGE is docker://NAME, or the path or URL of an ACI file
               rkt list [--full] [--no-legend]
               rkt stop|rm UUID... | --uuid-file FILE
               rkt gc [--grace-period 30m]
               rkt trust --prefix PREFIX|--root [--skip-fingerprint-review] KEY-FILE|URL
        """

    static func run(_ words: [String]) throws(Failure) -> Int32 {
        let own = words.prefix { $0 != "--" }.filter { $0 != "--net" }
        let options = try Options(own, RktRun.syntax, interspersed: true)
        guard let verb = options.operands.first, verb != "help", !options.has("help") else {
            ThisProcess.print(usage)
            return 0
        }
        guard geteuid() == 0 else { throw Failure("rkt needs root; use sudo") }
        let operands = Array(options.operands.dropFirst())
        switch verb {
        case "run": return try start(try RktRun(words))
        case "fetch":
            for image in operands { ThisProcess.print(try AppImages(options).fetch(image)) }
        case "trust": try AppImages(options).trust(operands)
        case "list": try list(options)
        case "stop", "rm": try end(verb, operands, options)
        case "gc": try collect(after: options["grace-period"] ?? "30m")
        default: throw Failure("unknown command '\(verb)'\n\(usage)", exitCode: 2)
        }
        return 0
    }

    private static func start(_ run: RktRun) throws(Failure) -> Int32 {
        let image = try AppImages(run.options).fetch(run.image)
        let uuid = newUUID()
        let options = try run.podmanOptions(
            image: image, uuid: uuid, labels: Podman.inspect("image", image)?["Labels"],
            environment: ThisProcess.variableNames)
        if let path = run.options["uuid-file-save"] {
            try ThisProcess.files("write '\(path)'") {
                try SmallFile.replace(path, Array(uuid.utf8))
            }
        }
        return try ContainerRunner.run("run", DockerRun(options.flags + ["--"] + options.operands))
    }

    private static func newUUID() -> String {
        var bytes = (0..<16).map { _ in UInt8.random(in: 0...255) }
        (bytes[6], bytes[8]) = (bytes[6] & 0x0F | 0x40, bytes[8] & 0x3F | 0x80)
        return [0..<4, 4..<6, 6..<8, 8..<10, 10..<16].map { Hex.text(bytes[$0]) }.joined(
            separator: "-")
    }

    private static func pods() throws(Failure) -> [(uuid: String, pod: JSON)] {
        try Podman.list(["ps", "--all", "--filter=label=rkt.uuid"]).map {
            ($0["Labels"]?["rkt.uuid"]?.text ?? "", $0)
        }
    }

    private static func list(_ options: Options) throws(Failure) {
        if !options.has("no-legend") { ThisProcess.print("UUID\tAPP\tIMAGE NAME\tSTATE") }
        for (uuid, pod) in try pods() {
            let cells = [pod["Labels"]?["rkt.app"], pod["Image"], pod["State"]].map {
                $0?.text ?? ""
            }
            let id = options.has("full") ? uuid : String(uuid.prefix(8))
            ThisProcess.print(
                ([id] + cells).map { TerminalText.escape($0) }.joined(separator: "\t"))
        }
    }

    private static func collect(after period: String) throws(Failure) {
        guard let grace = period == "0" ? .seconds(0) : Quantity.span(period) else {
            throw Failure(
                "invalid --grace-period '\(period)': expected a time such as 30m", exitCode: 2)
        }
        let latest =
            Int64(Loop.wallClock.nanoseconds / 1_000_000_000)
            - Int64(grace.nanoseconds / 1_000_000_000)
        for (uuid, pod) in try pods()
        where pod["Exited"]?.isTrue == true && pod["ExitedAt"]?.integer ?? 0 <= latest {
            try Subprocess.output(of: Podman.command(["rm", "--volumes", "rkt-\(uuid)"]))
            ThisProcess.print("Garbage collecting pod \"\(uuid)\"")
        }
    }

    private static func end(_ verb: String, _ operands: [String], _ options: Options)
        throws(Failure)
    {
        var wanted = operands
        if let path = options["uuid-file"] {
            guard let uuid = ThisProcess.firstLine(of: path) else {
                throw Failure("cannot read '\(path)'")
            }
            wanted.append(uuid)
        }
        guard !wanted.isEmpty else { throw Failure("specify a UUID or --uuid-file", exitCode: 2) }
        let known = try pods().map(\.uuid)
        for prefix in wanted {
            let matches = known.filter { !prefix.isEmpty && $0.hasPrefix(prefix) }
            guard matches.count == 1 else {
                throw Failure("\(matches.count) pods match '\(prefix)'. See 'rkt list'")
            }
            let name = "rkt-\(matches[0])"
            let container = try Podman.refresh(name)
            let force = verb == "stop" && options.has("force") ? ["--time=0"] : []
            try Subprocess.output(of: Podman.command([verb] + force + [name]))
            Podman.awaitCleanup(of: container)
            ThisProcess.print("\"\(matches[0])\"")
        }
    }
}
