internal import Base
package import UnitFiles
internal import Wire

/// Parses the `[X-Service]` sections of a unit's files, in systemd's syntax.
///
///     [X-Service]
///     Port=8080
///     Check=http:/health
///
///     [X-Service admin]      # a second service of the same unit
///     Port=9090
///
/// A drop-in overrides individual options of the section with the same title. `%n %N %p %i %%`
/// expand as in systemd. `Name=` defaults to the unit's name without namespace, instance and suffix.
package struct ServiceSections {
    /// An error that disables a section.
    package struct Fault: Equatable, Sendable, CustomStringConvertible {
        package var file: String
        package var line: Int
        package var message: String
        package var description: String { TerminalText.escape("\(file):\(line): \(message)") }
    }

    package private(set) var services: [ServiceRegistration] = []
    /// Those services, and the ones whose port the scheduler has yet to choose.
    package private(set) var declared: [ServiceRegistration] = []
    package private(set) var faults: [Fault] = []

    /// The maximum size of a file in bytes; a larger one is ignored.
    package static let limit = Limits.fileSize

    private struct Section {
        var title: String
        var service: ServiceRegistration
        var place: (file: String, line: Int)
        var isBroken = false
        var hasCheck = false
        /// The port is in a drop-in that the scheduler writes.
        var hasAutomaticPort = false
    }
    private var sections: [Section] = []
    private var placeByTitle: [String: Int] = [:]
    /// What the scheduler says about the unit's container: its address, and its port for each section.
    private var container: [String: String] = [:]
    private let unit: String

    private static let sectionStart = Array("[X-Service".utf8)

    /// A quick test that spares most files the parser.
    package static func mayDeclare(_ text: [UInt8]) -> Bool {
        text.indices.contains {
            text[$0] == UInt8(ascii: "[") && text[$0...].starts(with: sectionStart)
        }
    }

    /// Reads the files of `unit` in systemd's order: the fragment, then its drop-ins.
    package init(_ files: [(path: String, text: [UInt8])], unit: String) {
        self.unit = unit
        for file in files { read(file.path, file.text) }
        for section in sections where !section.isBroken { finish(section) }
        sections = []
    }

    /// The services of a stored unit. A template whose services or domains are named after its instances
    /// declares those of each of its `count` instances.
    package static func declared(in text: String, of name: UnitName, count: () -> Int)
        -> [ServiceRegistration]
    {
        let bytes = Array(text.utf8)
        guard mayDeclare(bytes) else { return [] }
        let read = { (unit: UnitName) in
            ServiceSections([(name.description, bytes)], unit: unit.description).declared
        }
        guard name.isTemplate else { return read(name) }
        let (first, second) = (read(name.instance(1)), read(name.instance(2)))
        guard
            first.map(\.name) != second.map(\.name)
                || first.map(\.ingressEntries) != second.map(\.ingressEntries)
        else { return first }
        return (0..<min(count(), 4_096)).flatMap { read(name.instance($0 + 1)) }
    }

    private mutating func finish(_ section: Section) {
        var registration = section.service
        if let fault = registration.ingressFault { return report(fault, at: section.place) }
        if section.hasAutomaticPort, registration.port == 0 {
            if ServiceRegistration.isName(registration.name) { declared.append(registration) }
            return
        }
        registration.containerPort = container[section.title].flatMap { UInt16($0) } ?? 0
        if registration.containerPort > 0 || registration.isPortless, registration.address.isEmpty {
            registration.containerAddress = container["Address"] ?? ""
        }
        if !section.hasCheck, registration.transport == .udp || registration.isPortless {
            registration.check = .none
        }
        if registration.check == .container { registration.probeSettings = .container }
        let reason: String?
        if registration.port == 0, !registration.isPortless {
            reason = "[\(section.title)] has no Port="
        } else if registration.isPortless, let option = registration.optionThatNeedsPort {
            reason = "\(option) in [\(section.title)] cannot be combined with Port=none"
        } else if !ServiceRegistration.isName(registration.name) {
            reason = "'\(registration.name)' is not a valid service name; set Name="
        } else if services.contains(where: {
            $0.name == registration.name && $0.port == registration.port
        }) {
            let port = registration.isPortless ? "without a port" : "on port \(registration.port)"
            reason = "service '\(registration.name)' is already declared \(port)"
        } else {
            reason =
                services.count < Limits.servicesPerUnit
                ? nil : "a unit can declare at most \(Limits.servicesPerUnit) services"
        }
        if let reason { return report(reason, at: section.place) }
        services.append(registration)
        declared.append(registration)
    }

    private mutating func report(_ message: String, at place: (file: String, line: Int)) {
        guard faults.count < Limits.faults else { return }
        faults.append(Fault(file: place.file, line: place.line, message: message))
    }

    // MARK: Lines

    private mutating func read(_ file: String, _ text: [UInt8]) {
        guard text.count <= Limits.fileSize else {
            let message =
                "the file is larger than \(Limits.fileSize) bytes, and declares no services"
            return report(message, at: (file, 1))
        }
        var (current, isContainer) = (Int?.none, false)
        for line in UnitLines(String(decoding: text, as: UTF8.self)).all {
            if line.text.hasPrefix("[") {
                current = open(line.text, (file, line.number))
                isContainer = line.text == "[\(UnitAddress.section)]"
            } else if isContainer, let (key, value) = UnitLines.assignment(line.text) {
                container[key] = value
            } else if let current {
                set(line.text, of: current, (file, line.number))
            }
        }
    }

    private mutating func open(_ line: String, _ place: (file: String, line: Int)) -> Int? {
        let title = String(line.dropFirst().prefix { $0 != "]" })
        guard title == "X-Service" || title.hasPrefix("X-Service ") else { return nil }
        if let known = placeByTitle[title] { return known }
        placeByTitle[title] = sections.count
        let plain =
            unit.prefix { $0 != "@" && $0 != "." }.split(separator: ":", maxSplits: 1).last ?? ""
        sections.append(
            Section(title: title, service: ServiceRegistration(name: String(plain)), place: place))
        return sections.count - 1
    }

    private mutating func set(
        _ line: String, of index: Int, _ place: (file: String, line: Int)
    ) {
        var failure: String? = "expected 'Option=value'"
        if let (key, value) = UnitLines.assignment(line) {
            if key == "Port", value == HostPorts.automatic {
                sections[index].hasAutomaticPort = true
                return
            }
            failure = sections[index].service.set(key, UnitName.expand(value, of: unit))
            if key == "Check" { sections[index].hasCheck = true }
        }
        guard let failure else { return }
        sections[index].isBroken = true
        report(failure, at: place)
    }
}
