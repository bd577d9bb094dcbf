/// The sections `[X-Lifecycle]` and `[X-Update]`.
///
/// Each is apart from the older sections, because the scheduler of an earlier release places no
/// unit that has an unknown option in a section that it knows.
package struct LifecycleOptions: Equatable, Sendable {
    package enum Overlap: String, CaseIterable, Sendable {
        case yes
        case no
        /// Only while the template has several instances.
        case replicas
    }

    package enum Pace: String, CaseIterable, Sendable {
        case careful, quick
        case quickSurge = "quick-surge"
    }

    package static let section = "X-Lifecycle"
    package static let updateSection = "X-Update"

    package var overlap = Overlap.yes
    package var ending = Lifecycle.Ending.never
    var pace = Pace.careful
    /// `overlap` is not only the default.
    private(set) var isOverlapStated = false

    init() {}

    init(_ file: UnitFile, of name: UnitName, surges: Bool, _ faults: inout [UnitFault]) {
        let settings = file.settings.filter { $0.section == LifecycleOptions.section }
        if settings.isEmpty, file.isConverted(as: name) { infer(from: file, surges: surges) }
        let paces = file.settings.filter { $0.section == LifecycleOptions.updateSection }
        for setting in settings + paces where faults.count < Limits.faults {
            do throws(UnitFault) {
                try set(setting)
            } catch {
                faults.append(UnitFault(error.message, line: setting.line))
            }
        }
        if ending != .never, Quadlet(file, of: name) == nil {
            faults.append(UnitFault("Ends= needs a Quadlet file; for a command, use Job=yes"))
        }
    }

    private mutating func set(_ setting: UnitFile.Setting) throws(UnitFault) {
        switch (setting.section, setting.key) {
        case (LifecycleOptions.section, "Overlap"):
            (overlap, isOverlapStated) = (try LifecycleOptions.choice(setting.value), true)
        case (LifecycleOptions.section, "Ends"): ending = try LifecycleOptions.choice(setting.value)
        case (LifecycleOptions.updateSection, "Pace"):
            pace = try LifecycleOptions.choice(setting.value)
        // A later release may add options here.
        case (LifecycleOptions.updateSection, _): break
        default: throw UnitSpec.unknownOption(setting, among: SchedulingOption.lifecycleNames)
        }
    }

    private static func choice<Choice: RawRepresentable<String> & CaseIterable>(_ text: String)
        throws(UnitFault) -> Choice
    {
        guard let choice = Choice(rawValue: text.lowercased()) else {
            let known = Choice.allCases.map(\.rawValue).joined(separator: ", ")
            throw UnitFault("invalid value '\(text)': expected one of \(known)")
        }
        return choice
    }

    /// `martlet compose` of release 0.2 wrote no such section. Its units do not tell `stop-first`
    /// from a published port, or `start-first` from the default, so in doubt they stop first.
    private mutating func infer(from file: UnitFile, surges: Bool) {
        let hasDomain = file.settings.contains { $0.isServiceOption && $0.key == "Domain" }
        overlap = !surges ? .no : hasDomain ? .yes : .replicas
        let mayEnd =
            file.value("Service", "RemainAfterExit") == "yes"
            && file.value("Service", "Restart") == "on-failure"
        ending = mayEnd ? .onSuccess : .never
    }
}

extension UnitFile {
    /// Whether it has the description that `martlet compose` gives to a service.
    fileprivate func isConverted(as name: UnitName) -> Bool {
        guard let first = settings.first, first.key == "Description", let project = name.namespace
        else { return false }
        return first.value.hasPrefix("The service ")
            && first.value.hasSuffix(" of the project \(project)")
            && Quadlet(self, of: name) != nil
    }
}

extension Lifecycle.Ending {
    /// The lines of `[Service]` that leave a container which has ended in the state `exited`. No
    /// stop leads there, so a shutdown cannot pass for the unit's own end.
    var serviceLines: [String] {
        // podman exits with 125 if it could not start the container.
        let codes = self == .onExit ? (1...255).filter { $0 != 125 } : [143]
        return [
            "Restart=on-failure", "RemainAfterExit=yes",
            "SuccessExitStatus=" + codes.map(String.init).joined(separator: " "),
        ]
    }
}
