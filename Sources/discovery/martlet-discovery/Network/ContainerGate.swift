import Daemon
import EventLoop
import Glibc
import HostNetwork
import NetworkModel

/// Works with the OCI hook, which holds a container back until the rules know it.
///
/// The hook describes the container in a file, signals this process, and waits for its link to appear in
/// the list of admitted ones. It waits only while `isolatedFile` exists, which outlasts this process.
final class ContainerGate {
    private var signals: Signals?

    private static let processFile = ContainerNetwork.runtimeFolder + "/pid"
    private static let admittedFile = ContainerNetwork.runtimeFolder + "/admitted"
    private static let isolatedFile = ContainerNetwork.isolatedFile

    static var hasHook: Bool { FileStamp(of: ContainerNetwork.hook) != nil }
    static var wasIsolated: Bool { mark == [] }

    /// The content of `isolatedFile`. It is empty unless only some projects are isolated.
    private static var mark: [UInt8]? { try? SmallFile.read(isolatedFile, limit: 64) }

    init(on loop: Loop, onContainer: @escaping () -> Void) throws {
        signals = try Signals(on: loop, SIGUSR1, onContainer)
        // Without this file, the next tick finds the container.
        try? SmallFile.replace(ContainerGate.processFile, Array("\(getpid())\n".utf8))
    }

    /// Call it once the kernel has these rules, or has none.
    static func admit(_ isolation: Isolation?) throws {
        guard let isolation, isolation.refusesAny else {
            if mark != nil { try SmallFile.remove(isolatedFile) }
            return
        }
        let list = isolation.links.map { " \($0)" }.joined() + "\n"
        try SmallFile.replace(admittedFile, Array(list.utf8))
        let wanted = isolation.isOn ? [] : Array("projects\n".utf8)
        if mark != wanted { try SmallFile.replace(isolatedFile, wanted) }
    }

    func close() {
        try? SmallFile.remove(ContainerGate.processFile)
        signals.take()?.close()
    }
}
