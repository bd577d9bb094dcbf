/// Parses systemd unit names, unit files, and the scheduling options in them.
///
/// Only the sections `[X-Fleet]`, `[X-Martlet]` and `[Install]` are interpreted, the image and ports
/// in `[Container]`, and where a unit keeps data. All other settings are left to systemd and podman.
///
/// - `UnitName` is a valid unit name; it distinguishes templates, instances and namespaces.
/// - `UnitFile` is a file's settings with their line numbers, following systemd.syntax(7).
///   `UnitWords` is the words of one setting.
/// - `InstallLink` is a symbolic link that `[Install]` requests.
/// - `UnitSpec` is the parsed `[X-Fleet]` and `[X-Martlet]`; `Requirement` is one condition on a
///   machine's labels.
/// - `SchedulingOption` is the table of those options, shared by the parser and the man page.
/// - `UnitWarnings` finds likely mistakes in a valid file, and `UnitCost` refuses a file that would
///   stall the scheduler. Both apply at submission, never to a stored unit.
/// - `Quadlet` is a file with a `[Container]` section, `UnitImage` the image that the agent pulls for a
///   unit, and `HostPorts` the ports that it allocates. `QuadletWords` keeps podman's generator from
///   changing a container's command.
/// - `UnitAddress` is a unit's address on the container network, and `PortRange` a value of `Public=`.
/// - `Publication` is a published port, and `PortOpening` says who may reach it.
///   `ReleasedAddresses` delays the reuse of an address, and `UnitNetworks` is the section `[X-Network]`.
/// - `UnitMounts` finds a file's volumes, each a `UnitVolume`, and its host paths.
/// - `FileOption` is a value of `File=`, and `FileMount` its content in the unit's text. `SecretMount`
///   is a value of `Secret=`. `QuadletAdditions` gets both into the container.
/// - `FileImage` is a mount of files that are too large for the unit's text.
/// - `AllowedKeys` decides what a unit of a confined project may have, and `Grant` is an exception.
///   `UserNamespace` confines its container. `HostCommand` is what a Compose service runs on the machine.
/// - `Calendar` computes when a scheduled job is due, and `CronSchedule` translates cron's syntax.
///
/// Invariants:
/// - The errors in a file are reported together (up to `Limits.faults`), each with its line number
///   if it has one.
/// - A unit file is parsed the same way on every machine.
///
/// Imports: `Containers`, `Base`. Never: systemd, the file system, the cluster's machines.
internal import Base

/// What is wrong with a unit, and where.
package struct UnitFault: Error, Equatable, Sendable, CustomStringConvertible {
    /// From 1 on; 0 where it is about the unit as a whole.
    package var line: Int
    package var message: String

    /// `message` may quote the file: control characters are escaped, and a long one is shortened.
    package init(_ message: String, line: Int = 0) {
        let (scalars, half) = (message.unicodeScalars, Limits.message / 2)
        let isLong = !scalars.dropFirst(Limits.message).isEmpty
        self.line = line
        self.message = TerminalText.escape(
            isLong
                ? "\(Substring(scalars.prefix(half)))…\(Substring(scalars.suffix(half)))" : message)
    }

    package var description: String { line == 0 ? message : "line \(line): \(message)" }
}

/// "web.service", "web@.service" (a template), "web@1.service" (one instance of it); systemd.unit(5).
package struct UnitName: Hashable, Comparable, Sendable, CustomStringConvertible {
    package let description: String

    /// What can be sent to a machine. Devices, scopes and swaps are made by the machine itself.
    package static let kinds = [
        "service", "socket", "timer", "path", "mount", "automount", "target", "slice",
    ]

    /// `web` and `web.container` stand for `web.service`.
    package init(_ text: String) throws(UnitFault) {
        let text = Quadlet.serviceName(text)
        let end = text.lastIndex(of: ".").map { String(text[text.index(after: $0)...]) }
        let name = end.map(UnitName.kinds.contains) == true ? text : text + ".service"
        guard text.utf8.count <= Limits.name else {
            throw UnitFault("a unit name must be at most \(Limits.name) bytes long")
        }
        guard !text.isEmpty, !text.hasPrefix("@"), !text.hasPrefix("."),
            name.utf8.allSatisfy(UnitName.isAllowed)
        else {
            throw UnitFault(
                "invalid unit name '\(text)': use letters, digits and ':-_.\\@', and do not "
                    + "start with '@' or '.'"
            )
        }
        description = name
    }

    /// `web` of `shop` is `shop:web.service`, unless it says itself whose it is.
    package init(_ text: String, of namespace: String?) throws(UnitFault) {
        let isOwn = namespace != nil && !text.isEmpty && !text.contains(":")
        try self.init(isOwn ? "\(namespace!):\(text)" : text)
    }

    /// "shop" of "shop:web.service"; nil where nobody in particular owns it.
    package var namespace: Substring? {
        description.firstIndex(of: ":").map { description[..<$0] }
    }

    private static func isAllowed(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"):
            true
        default: ":-_.\\@".utf8.contains(byte)
        }
    }

    package static func < (left: UnitName, right: UnitName) -> Bool {
        left.description < right.description
    }

    // A name has letters of one byte only: bytes are compared, which is much faster than characters.
    private var dot: String.Index { description.utf8.lastIndex(of: UInt8(ascii: "."))! }
    private var at: String.Index? { description.utf8.firstIndex(of: UInt8(ascii: "@")) }

    /// "service"
    package var kind: Substring { description[description.utf8.index(after: dot)...] }

    /// Without its kind: "web@1"
    package var stem: Substring { description[..<dot] }

    /// "web"
    package var prefix: Substring { description[..<(at ?? dot)] }

    /// "1" of "web@1.service"; empty for a template, nil for a unit that is neither.
    package var instance: Substring? {
        at.map { description[description.utf8.index(after: $0)..<dot] }
    }

    package var isTemplate: Bool { instance?.isEmpty == true }

    /// What an instance is made of.
    package var template: UnitName? {
        guard let instance, !instance.isEmpty else { return nil }
        return UnitName(known: "\(prefix)@.\(kind)")
    }

    /// One of a template.
    package func instance(_ number: Int) -> UnitName {
        let dot = dot
        guard let at, description.utf8.index(after: at) == dot else {
            preconditionFailure("only templates have instances")
        }
        var name = String(description[..<dot])
        name += String(number)
        name += description[dot...]
        return UnitName(known: name)
    }

    private init(known: String) { description = known }

    func expand(_ text: String) -> String { UnitName.expand(text, of: description) }

    /// What `%n %N %p %i %%` stand for; systemd.unit(5). All other specifiers are systemd's own.
    package static func expand(_ text: String, of unit: String) -> String {
        let percent = UInt8(ascii: "%")
        guard text.utf8.contains(percent) else { return text }
        let stem = unit.lastIndex(of: ".").map { unit[..<$0] } ?? unit[...]
        let halves = stem.split(separator: "@", maxSplits: 1, omittingEmptySubsequences: false)
        var out: [UInt8] = []
        var bytes = text.utf8.makeIterator()
        while let byte = bytes.next() {
            guard byte == percent, let next = bytes.next() else {
                out.append(byte)
                continue
            }
            switch next {
            case UInt8(ascii: "n"): out += unit.utf8
            case UInt8(ascii: "N"): out += stem.utf8
            case UInt8(ascii: "p"): out += halves[0].utf8
            case UInt8(ascii: "i"): if halves.count > 1 { out += halves[1].utf8 }
            case percent: out.append(percent)
            default: out += [percent, next]
            }
        }
        return String(decoding: out, as: UTF8.self)
    }

    /// Whether `text` has a specifier that differs between the instances of a template.
    static func dependsOnInstance(_ text: String) -> Bool {
        var bytes = text.utf8.makeIterator()
        while let byte = bytes.next() {
            if byte == UInt8(ascii: "%"), let next = bytes.next(), "inN".utf8.contains(next) {
                return true
            }
        }
        return false
    }
}

extension Dictionary where Key == String {
    /// What a unit has by its own name, else by that of its template.
    package func value(ofUnit name: String) -> Value? {
        self[name] ?? (try? UnitName(name))?.template.flatMap { self[$0.description] }
    }
}
