/// The settings of a unit's file, in order.
package struct UnitFile: Equatable, Sendable {
    package struct Setting: Equatable, Sendable {
        package var section: String
        package var key: String
        package var value: String
        package var line: Int

        var isSchedulingOption: Bool { section == "X-Martlet" || section == "X-Fleet" }
        var isServiceOption: Bool { section == "X-Service" || section.hasPrefix("X-Service ") }
    }

    package private(set) var settings: [Setting] = []
    package private(set) var faults: [UnitFault] = []

    /// How many healthy instances the unit's services need; 0 if it declares none.
    package var serviceMinimum: Int {
        Dictionary(grouping: settings.filter(\.isServiceOption), by: \.section).values.map {
            max(1, $0.last { $0.key == "Minimum" }.flatMap { Int($0.value) } ?? 1)
        }.max() ?? 0
    }

    /// Whether one of its services has a check that only a working program passes.
    package var hasServiceCheck: Bool {
        Set(settings.filter(\.isServiceOption).map(\.section)).contains { section in
            let check = value(section, "Check") ?? (value(section, "Port") == nil ? "none" : "tcp")
            return check == "container" ? value("Container", "HealthCmd") != nil : check != "none"
        }
    }

    package init(_ text: String) {
        guard text.utf8.count <= Limits.file else {
            faults = [UnitFault("the unit file is larger than \(Limits.file >> 10) KiB")]
            return
        }
        guard !text.utf8.contains(0) else {
            faults = [UnitFault("the unit file contains a NUL byte")]
            return
        }
        read(text)
        if settings.isEmpty, faults.isEmpty {
            faults = [UnitFault("the unit file has no settings")]
        }
    }

    private mutating func read(_ text: String) {
        var section: String?
        let lines = UnitLines(text)
        for line in lines.all {
            if line.text.utf8.first == UInt8(ascii: "[") {
                section = open(line.text, line.number)
            } else {
                add(line.text, to: section, line.number)
            }
        }
        if let begun = lines.unfinished {
            complain("the last line ends with a backslash, but no line follows", begun)
        }
    }

    private mutating func open(_ line: String, _ number: Int) -> String? {
        guard line.hasSuffix("]"), line.utf8.count > 2 else {
            complain(
                "invalid section header: expected a name in brackets, such as '[Service]'", number)
            return nil
        }
        return String(line.dropFirst().dropLast())
    }

    private mutating func add(_ line: String, to section: String?, _ number: Int) {
        guard let section else {
            return complain("setting outside of a section", number)
        }
        guard let (key, value) = UnitLines.assignment(line), !key.isEmpty else {
            return complain("invalid line: expected KEY=VALUE", number)
        }
        settings.append(Setting(section: section, key: key, value: value, line: number))
    }

    private mutating func complain(_ message: String, _ line: Int) {
        if faults.count < Limits.faults { faults.append(UnitFault(message, line: line)) }
    }

    /// The `[X-Service]` sections alone, in the syntax of a unit file.
    package var serviceSections: String { UnitFile.text(of: settings.filter(\.isServiceOption)) }

    package static func text(of settings: [Setting]) -> String {
        var (text, section) = ("", "")
        for setting in settings {
            if setting.section != section { text += "[\(setting.section)]\n" }
            section = setting.section
            // The blank keeps a final backslash from continuing the line.
            text += "\(setting.key)=\(setting.value) \n"
        }
        return text
    }

    /// The last value of a setting, which is the one that counts.
    package func value(_ section: String, _ key: String) -> String? {
        settings.last { $0.section == section && $0.key == key }?.value
    }
}
