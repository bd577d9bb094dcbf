import AttachedFiles
import Base
import Compat
import Daemon
import UnitFiles

/// martlet-container is `docker`, `rkt`, `etcdctl`, `fleetctl` or `docker-credential-martlet` when it
/// is called by that name. Under its own name it has the commands that the scheduler and generated
/// units call.
@main
enum MartletContainer {
    private static let usage = """
        usage: martlet-container pull IMAGE                 pull an image, and print its digest
               martlet-container resolve POLICY IMAGE       pull an image, and describe it
               martlet-container check NAME:TAG@DIGEST      print the digest that the tag has now
               martlet-container gc [--force]               delete unused images if space is short
               martlet-container probe CONTAINER PROBES     run a container's probes until it exits
               martlet-container health CONTAINER FILE [PORT...]
                                                            keep FILE while the container is healthy
               martlet-container drain CONTAINER PORT...    wait for the clients of these ports
               martlet-container unpack UNIT-FILE DIRECTORY write the files that a unit carries
               martlet-container variables FILE NAME...     write podman's module for SecretEnvironment=
               martlet-container env FILE VARIABLE=SECRET/KEY...
               martlet-container files DIRECTORY SECRET [KEY=PATH...]
               martlet-container ports FILE HOST-PORT:PORT...
               martlet-container follow-links CONFIG        resolve the mount sources of a config.json
               martlet-container adjust                     make a container's config.json like Docker's
        """

    static func main() {
        let name = String(CommandLine.arguments.first?.split(separator: "/").last ?? "")
        let words = Array(CommandLine.arguments.dropFirst())
        do throws(Failure) {
            switch name {
            case "docker": ProcessExit.now(try Docker.run(words))
            case "rkt": ProcessExit.now(try Rkt.run(words))
            case "etcdctl": ProcessExit.now(try Etcdctl.run(words))
            case "fleetctl": ProcessExit.now(try Fleetctl.run(words))
            case "docker-credential-martlet": ProcessExit.now(CredentialHelper.run(words))
            default: try helper(words.first ?? "", Array(words.dropFirst()))
            }
        } catch {
            let prefix = name == "etcdctl" ? "Error:  " : "Error: "
            if !error.message.isEmpty {
                ThisProcess.printError(prefix + URLText.redacted(in: error.message))
            }
            ProcessExit.now(error.exitCode)
        }
    }

    /// Writes an `EnvironmentFile=` with podman's flags for these ports on each address of the machine.
    private static func writePublications(_ ports: [String], to path: String) throws(Failure) {
        let flags = ThisMachine.addresses.filter { !$0.contains(":") }.flatMap { address in
            ports.map { "--publish=\(address):\($0)" }
        }
        try ThisProcess.files("write '\(path)'") {
            try SmallFile.makeFolder(String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)]))
            try SmallFile.replace(
                path, Array("MARTLET_PUBLISH=\(flags.joined(separator: " "))\n".utf8))
        }
    }

    private static func unpack(_ unit: String, to folder: String) throws(Failure) {
        // The copies of the last start are still there with RuntimeDirectoryPreserve=.
        if FileStamp(of: folder) != nil { try Subprocess.output(of: ["rm", "-rf", "--", folder]) }
        try ThisProcess.files("write the files of '\(unit)'") {
            let bytes = try SmallFile.read(unit, limit: UnitFiles.Limits.file)
            let file = UnitFile(String(decoding: bytes, as: UTF8.self))
            let isSecret = file.settings.contains(where: \.isSecretFile)
            let secret = isSecret ? try SecretFiles.values() : SecretValues()
            let mounts = try FileMount.all(in: file).map { try $0.revealed(by: secret) }
            try AttachedFiles.write(mounts, to: folder)
        }
    }

    private static func helper(_ verb: String, _ words: [String]) throws(Failure) {
        switch (verb, words.count) {
        case ("pull", 1): try Images.pull(words[0])
        case ("resolve", 2): try ImageResolution.run(words[0], words[1])
        case ("check", 1): try TagCheck.run(words[0])
        case ("gc", _) where words.isEmpty || words == ["--force"]:
            try Images.collect(isForced: !words.isEmpty)
        case ("probe", 2): try ProbeRunner(container: words[0], probes: words[1]).run()
        case ("health", 2...):
            let ports = words[2...].compactMap { UInt16($0) }
            try HealthRunner(container: words[0], readyFile: words[1], ports: ports).run()
        case ("drain", 2...):
            (try? RunningContainer(words[0]))?.awaitClients(
                of: words[1...].compactMap { UInt16($0) })
        case ("unpack", 2): try unpack(words[0], to: words[1])
        case ("variables", 2...): try SecretFiles.writeModule(words[0], Array(words[1...]))
        case ("env", 2...): try SecretFiles.writeEnvironment(words[0], Array(words[1...]))
        case ("files", 2...): try SecretFiles.writeVolume(words[0], words[1], Array(words[2...]))
        case ("ports", 2...): try writePublications(Array(words[1...]), to: words[0])
        case ("follow-links", 1): try MountLinks.follow(in: words[0])
        case ("adjust", 0): try ComposeHook.run()
        case ("--help", 0): ThisProcess.print(usage)
        default:
            ThisProcess.printError(usage)
            throw Failure("", exitCode: 2)
        }
    }
}
