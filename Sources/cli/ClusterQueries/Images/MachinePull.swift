package import Base
internal import ClusterModel
internal import ClusterOperations
package import CommandBase
internal import Containers
internal import ImageCatalog
internal import Tickets
package import UnitFiles
internal import Wire

/// A machine's answer when it is asked to pull an image and to keep it in the cluster.
package struct MachinePull {
    /// The registry's digest. Nil if other machines could not get the image by it.
    package private(set) var digest: String?
    package let config: ImageConfig
    /// The machine had this copy already, and could not reach the registry.
    package private(set) var isStale = false
    /// Why the cluster does not keep the image.
    package private(set) var unkept: String?

    init(_ json: JSON) {
        digest = json["digest"]?.text.flatMap { ImageReference.isDigest($0) ? $0 : nil }
        (config, unkept) = (ImageConfig(json["config"]), json["unkept"]?.text)
        isStale = json["stale"]?.isTrue == true
    }

    package var json: JSON {
        JSON([
            "digest": digest.map(JSON.string) ?? .null, "config": config.json,
            "stale": .bool(isStale), "unkept": unkept.map(JSON.string) ?? .null,
        ])
    }

    /// The machine's side of a ticket; see PULL in proto/image.proto.
    package static func answer(_ policy: String, _ image: String, _ session: CommandContext)
        throws(CommandError) -> JSON
    {
        switch policy {
        case "check":
            let words = try run(["check", image], session).split(separator: 0x0A)
            return JSON(["newest": .string(String(decoding: words.last ?? [], as: UTF8.self))])
        case "config":
            let reader = ClusterReader([.machines, .pushedImages])
            let (view, name) = (try session.read(reader, "read the images").view, ImageName(image))
            guard let found = view.pushedImages.find(name, in: session.namespace ?? "") else {
                throw .failed("the cluster has no such image")
            }
            let config = try ImageConfigReader(view, session).config(of: found.content)
            return JSON(["digest": name.digest.map(JSON.string) ?? .null, "config": config.json])
        default: return try MachinePull(pulling: image, policy: policy, session).json
        }
    }

    /// It pulls with the machine's credentials, mirrors and signature policy.
    private init(pulling image: String, policy: String, _ session: CommandContext)
        throws(CommandError)
    {
        let found = try MachinePull.resolve(image, policy, session)
        config = ImageConfig(found["config"])
        guard let id = found["id"]?.text, let own = found["digest"]?.text,
            found["source"]?.text != "machine"
        else { return }
        let given = ImageReference(image).digest
        isStale = given == nil && found["source"]?.text == "copy"
        do throws(CommandError) {
            guard !Descriptor.exists("/etc/martlet/worker") else {
                throw .failed("only a worker could pull it")
            }
            let push = try ImagePush(session, in: session.namespace, collectsWhenUnused: true)
            digest = try push.keep(pulled: id, as: image, digest: own)
        } catch {
            (digest, unkept) = (given ?? (isStale ? nil : own), error.message)
        }
    }

    private static func resolve(_ image: String, _ policy: String, _ session: CommandContext)
        throws(CommandError) -> JSON
    {
        let output = try run(["resolve", policy, image], session)
        guard let json = try? JSON(parsing: output) else {
            throw .failed("cannot read the description of the image")
        }
        return json
    }

    private static func run(_ words: [String], _ session: CommandContext) throws(CommandError)
        -> [UInt8]
    {
        var output: [UInt8] = []
        do throws(CommandError) {
            try LocalProgram([ContainerPaths.helper] + words, session).run { output += $0 }
        } catch {
            throw .failed(ContainerFailure.cause(in: error.message) ?? error.message)
        }
        return output
    }
}

/// The workstation's side of one pull. It begins at once, and goes on while the loop runs.
package final class PullCall {
    private let arguments: [String]
    private let namespace: String
    private var shells: ArraySlice<MachineShell>
    private var call: Result<ShellCall, CommandError>?

    /// The machines are asked one after the other, until one has the image.
    package init(_ image: String, policy: String, in namespace: String, on shells: [MachineShell]) {
        (arguments, self.namespace, self.shells) = ([policy, image], namespace, shells[...])
        begin()
    }

    private func begin() {
        call = shells.first.map { shell in
            Result { () throws(CommandError) in
                try ShellCall(arguments, .pull(namespace), on: shell, silence: .seconds(7_200))
            }
        }
    }

    /// If all machines fail, the error is that of the first.
    package func result() throws(CommandError) -> MachinePull {
        var failure: CommandError?
        while let next = call {
            do throws(CommandError) { return try read(try next.get()) } catch {
                failure = failure ?? error
            }
            shells = shells.dropFirst()
            begin()
        }
        throw failure ?? .failed("no machine is online")
    }

    private func read(_ call: ShellCall) throws(CommandError) -> MachinePull {
        var output: [UInt8] = []
        while case let bytes = try call.read(), !bytes.isEmpty { output += bytes }
        try call.finish()
        guard let json = try? JSON(parsing: output), json["config"] != nil else {
            throw .failed("cannot read the machine's answer")
        }
        return MachinePull(json)
    }
}
