package import Base
package import Wire

/// The files of a support bundle, and the list of what it lacks. All of it passes the redactor.
package struct SupportBundle {
    package struct Omission: Equatable, Sendable {
        package var item: String
        package var reason: String
    }

    package private(set) var omissions: [Omission] = []
    package private(set) var machines: [String] = []
    /// Whether the store has given any of its records.
    package internal(set) var hasRecords = false
    private let redactor: Redactor
    private let limit: Int
    private var archive: TarArchive
    private var size = 0

    private static let folder = "martlet-support/"

    package init(_ redactor: Redactor, at time: Instant, limit: Int? = nil) {
        self.redactor = redactor
        self.limit = limit ?? Limits.bundleBytes
        archive = TarArchive(time: time.nanoseconds / 1_000_000_000)
    }

    package var isEmpty: Bool { machines.isEmpty && !hasRecords }

    package mutating func omit(_ item: String, because reason: String) {
        omissions.append(Omission(item: item, reason: redactor.redact(reason)))
    }

    package mutating func add(_ path: String, _ json: JSON) {
        store(path, Array((redactor.redact(json).line + "\n").utf8))
    }

    /// One value on each line.
    package mutating func add(_ path: String, lines: [JSON]) {
        store(path, lines.flatMap { (redactor.redact($0).line + "\n").utf8 })
    }

    package mutating func add(_ path: String, _ text: [UInt8]) {
        store(path, redactor.redact(text))
    }

    /// Two machines that give one name, such as a copied disk and its original, get two folders.
    package mutating func add(_ part: MachineDiagnosticsResponse, from address: String) {
        let isTaken = part.machine.isEmpty || machines.contains(part.machine)
        let name = isTaken ? "\(part.machine)@\(address)" : part.machine
        machines.append(name)
        for file in part.files {
            let path = "machines/\(name.replacing("/", with: "_"))/\(file.name)"
            if !file.content.isEmpty || file.omission.isEmpty { add(path, file.content) }
            if !file.omission.isEmpty { omit(path, because: file.omission) }
        }
    }

    package var omissionsJSON: JSON {
        .array(
            omissions.map {
                .object([.init("item", .string($0.item)), .init("reason", .string($0.reason))])
            })
    }

    package var finished: [UInt8] {
        var whole = archive
        let lines = omissions.map { TerminalText.escape("\($0.item): \($0.reason)") + "\n" }
        whole.add(SupportBundle.folder + "missing.txt", Array(lines.joined().utf8))
        return whole.finished
    }

    private mutating func store(_ path: String, _ content: [UInt8]) {
        guard size + content.count <= limit else {
            return omit(path, because: "the bundle has reached its limit of \(limit >> 20) MiB")
        }
        size += content.count
        archive.add(SupportBundle.folder + SupportBundle.safe(path), content)
    }

    /// Machines choose the names of their files, and none may lead out of the bundle's folder.
    private static func safe(_ path: String) -> String {
        path.split(separator: "/").map { part in
            let plain = part.prefix(255).map {
                $0.isASCII && ($0.isLetter || $0.isNumber || "-_.@:".contains($0)) ? $0 : "_"
            }
            return plain.allSatisfy { $0 == "." } ? "_" : String(plain)
        }.joined(separator: "/")
    }
}
