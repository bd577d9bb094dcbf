import Daemon
import Placement
import Records
import SystemdBus
import UnitFiles
import Wire

/// The files of this machine's units: notes that outlive it, and what systemd reads.
struct Papers {
    typealias Form = Reconciler.Form

    private let notes: String
    private let units: String
    /// Texts of units that systemd has without a file, and secrets; gone with the machine's next start.
    private let own: String
    private let machines: [String]

    static let longest = 2 * UnitFiles.Limits.file

    init(_ options: Options) throws(SmallFile.Fault) {
        notes = options.data
        units = options.units
        let above = options.units.split(separator: "/").dropLast().joined(separator: "/")
        own = (options.units.hasPrefix("/") ? "/" : "") + above + "/martlet"
        machines =
            options.owner == .user
            ? ["/etc/systemd/user", "/usr/lib/systemd/user"]
            : ["/etc", "/usr/local/lib", "/usr/lib", "/lib"].map { $0 + "/systemd/system" }
        for folder in [notes, units, "\(own)/units", "\(own)/taken"] {
            try SmallFile.makeFolder(folder)
        }
        try SmallFile.makeFolder("\(own)/secrets", mode: 0o700)
    }

    // MARK: Notes

    /// What was assigned to this machine. Of one that cannot be read there is nothing.
    func noted() throws(SmallFile.Fault) -> [(name: String, assignment: Assignment?)] {
        try SmallFile.names(in: notes).map { name in
            let note = try? SmallFile.read("\(notes)/\(name)", limit: Papers.longest)
            return (name, note.flatMap { try? Assignment(decoding: $0.span) })
        }
    }

    func note(_ name: String, _ order: Reconciler.Order?) throws(SmallFile.Fault) {
        try SmallFile.remove("\(own)/taken/\(name)")
        guard let order else { return try SmallFile.remove("\(notes)/\(name)") }
        try SmallFile.replace("\(notes)/\(name)", Assignment(order).encoded, mode: 0o600)
    }

    /// That systemd has taken the order to start a unit, until the machine's next start.
    func take(_ name: String) throws(SmallFile.Fault) {
        try SmallFile.replace("\(own)/taken/\(name)", [])
    }

    func wasTaken(_ name: String) -> Bool { FileMark(of: "\(own)/taken/\(name)") != nil }

    // MARK: Units

    private func path(_ name: String, _ form: Form) -> String {
        form == .file ? "\(units)/\(name)" : "\(own)/units/\(name)"
    }

    /// What was put down of a unit since the machine was started.
    func installed(_ name: String) -> (text: String, form: Form)? {
        for form in [Form.file, .transient] {
            guard let text = try? SmallFile.read(path(name, form), limit: Papers.longest) else {
                continue
            }
            return (String(decoding: text, as: UTF8.self), form)
        }
        return nil
    }

    /// A unit of the machine's own that has this name, or makes this instance.
    func owner(of name: String) -> String? {
        let names = [name] + ((try? UnitName(name))?.template.map { [$0.description] } ?? [])
        for folder in machines {
            for name in names where FileMark(of: "\(folder)/\(name)") != nil {
                return "\(folder)/\(name)"
            }
        }
        return nil
    }

    func install(
        _ name: String, _ text: String, _ form: Form, secrets: [String]
    ) throws(SmallFile.Fault) {
        let other = form == .file ? Form.transient : .file
        try SmallFile.remove(path(name, other))
        try SmallFile.replace(path(name, form), Array(Reconciler.written(text, as: form).utf8))
        guard !secrets.isEmpty else { return try SmallFile.remove(dropIn(name)) }
        let lines = secrets.map { "LoadCredential=\($0):\(own)/secrets/\(name)/\($0)" }
        try SmallFile.makeFolder("\(units)/\(name).d")
        try SmallFile.replace(
            dropIn(name), Array("[Service]\n\(lines.joined(separator: "\n"))\n".utf8))
    }

    private func dropIn(_ name: String) -> String { "\(units)/\(name).d/martlet-secrets.conf" }

    func remove(_ name: String) throws(SmallFile.Fault) {
        for form in [Form.file, .transient] { try SmallFile.remove(path(name, form)) }
        try SmallFile.remove(dropIn(name))
        let secrets = "\(own)/secrets/\(name)"
        if FileMark(of: secrets) != nil { try SmallFile.removeFolder(secrets) }
    }

    // MARK: Secrets

    func hasSecret(_ secret: String, of unit: String) -> Bool {
        FileMark(of: "\(own)/secrets/\(unit)/\(secret)") != nil
    }

    func keep(_ secret: String, of unit: String, _ value: [UInt8]) throws(SmallFile.Fault) {
        try SmallFile.makeFolder("\(own)/secrets/\(unit)", mode: 0o700)
        try SmallFile.replace("\(own)/secrets/\(unit)/\(secret)", value, mode: 0o600)
    }
}
