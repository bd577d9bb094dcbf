internal import CommandBase
internal import Daemon
internal import Takeover

/// The files for a takeover, which lie beside the running program.
struct KitFiles {
    let script: [UInt8]
    /// Nil for the package and for a build, which have only the script.
    let kit: Kit?
    private let folder: String

    init() throws(CommandError) {
        let folders = ["../share/martlet/takeover", "../../../services/takeover"]
            .map { ProcessFacts.programDirectory + $0 }
        folder = folders.first { Descriptor.exists($0 + "/host.sh") } ?? folders[0]
        script = try Descriptor.readAll(path: folder + "/host.sh")
        guard Descriptor.exists(folder + "/facts") else {
            kit = nil
            return
        }
        kit = Kit(String(decoding: try Descriptor.readAll(path: folder + "/facts"), as: UTF8.self))
        guard kit != nil, Descriptor.exists(payload) else {
            throw .failed("the kit is damaged in '\(folder)'. Unpack its archive again")
        }
    }

    var payload: String { folder + "/payload.tar" }
}
