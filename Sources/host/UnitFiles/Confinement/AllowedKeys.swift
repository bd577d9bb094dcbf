/// Decides whether a unit of a confined project may run.
///
/// The text comes from somebody who is not trusted, and may have been written straight to the store.
/// So a setting passes only if a rule names its key and understands its whole value. `SettingRules`
/// has the rules. What the scheduler itself reads in the file is checked as well, because it binds
/// volumes and opens ports by that.
package struct AllowedKeys: Equatable, Sendable {
    /// What root has to change so that a setting may be used.
    package enum Need: Hashable, Sendable {
        case grant(Grant)
        case domain(String)
    }

    package struct Refusal: Equatable, Sendable {
        /// From 1 on; 0 if it is about the unit as a whole.
        package let line: Int
        /// Such as "PublishPort=".
        package let subject: String
        /// Nil if nothing can allow it.
        package let need: Need?
    }

    package let project: String
    private let grants: [Grant]
    private let domains: [String]

    /// A grant that this release does not know allows nothing.
    package init(project: String, grants: [String], domains: [String]) {
        (self.project, self.domains) = (project, domains)
        self.grants = grants.compactMap { try? Grant($0) }
    }

    /// Other names could have the volumes and containers of another project, which begin with its name
    /// and '_' or '.'.
    package static func canConfine(_ project: String) -> Bool {
        project.isPlain(with: "-") && project.utf8.count <= Limits.word
    }

    /// "*.example.com" permits itself and every host below it.
    package func permits(host: String) -> Bool {
        domains.contains { $0 == host || $0.hasPrefix("*.") && host.hasSuffix($0.dropFirst()) }
    }

    package func permits(port: PortRange) -> Bool { isMet(.grant(.port(port))) }

    /// In the order of their lines. A template is judged as its first instance.
    package func refusals(in file: UnitFile, of unit: UnitName) -> [Refusal] {
        let name = unit.isTemplate ? unit.instance(1) : unit
        if let subject = obstacle(file, name) {
            return [Refusal(line: 0, subject: subject, need: nil)]
        }
        let rules = SettingRules(file, of: name, in: project)
        let found = file.settings.flatMap { refusals(of: $0, rules) }
        guard found.isEmpty else { return found.filter { !isImplied($0, by: found) } }
        return rules.impliedNeeds.filter { !isMet($0.need) }.map {
            Refusal(line: 0, subject: $0.subject, need: $0.need)
        }
    }

    private func obstacle(_ file: UnitFile, _ name: UnitName) -> String? {
        let parts = name.stem.utf8.split(separator: UInt8(ascii: "@"))
        guard name.description.after(project + ":")?.isPlain(with: "_.-@") == true, parts.count <= 2
        else { return "a unit name with ':', '\\' or a second '@'" }
        if let fault = file.faults.first { return "an invalid unit file (\(fault))" }
        guard let quadlet = Quadlet(file, of: name) else {
            return "a unit other than a container, which has [Container] and no ExecStart="
        }
        return quadlet.fault.map { "an invalid unit file (\($0))" }
    }

    private func refusals(of setting: UnitFile.Setting, _ rules: SettingRules) -> [Refusal] {
        if setting.isAttachment { return [] }
        let subject = "\(setting.key)= in [\(setting.section)]"
        guard SettingRules.isReadAlike(setting) else {
            return [Refusal(line: setting.line, subject: "this spelling of \(subject)", need: nil)]
        }
        guard !isMet(.grant(setting.optionGrant)) else { return [] }
        let needs = rules.needs(of: setting) ?? [.grant(setting.optionGrant)]
        return needs.filter { !isMet($0) }.map {
            Refusal(line: setting.line, subject: subject, need: $0)
        }
    }

    /// Whether another of them needs a wider grant, such as the same path for writing.
    private func isImplied(_ refusal: Refusal, by all: [Refusal]) -> Bool {
        guard case .grant(.path(let path, isReadOnly: true))? = refusal.need else { return false }
        return all.contains { $0.need == .grant(.path(path, isReadOnly: false)) }
    }

    private func isMet(_ need: Need) -> Bool {
        switch need {
        case .grant(let wanted): grants.contains { $0.covers(wanted) }
        case .domain(let host): permits(host: host)
        }
    }

    // MARK: Messages

    /// `subject` is the name that the user knows the setting by.
    package func message(_ refusal: Refusal, subject: String? = nil) -> String {
        "\(subject ?? refusal.subject) is not allowed in the confined project '\(project)'"
            + (refusal.need.map { ". Root can allow it with: \(command(meeting: [$0]))" } ?? "")
    }

    /// The first refusal, as one line.
    package func fault(in text: String, of unit: UnitName) -> UnitFault? {
        refusals(in: UnitFile(text), of: unit).first.map { UnitFault(message($0), line: $0.line) }
    }

    package func command(meeting needs: [Need]) -> String {
        (["martlet compose confine \(project)"] + needs.map(\.flag)).joined(separator: " ")
    }
}

extension AllowedKeys.Need {
    /// For `martlet compose confine`, as a shell reads it.
    package var flag: String {
        let (name, value) =
            switch self {
            case .grant(let grant): ("--grant", grant.description)
            case .domain(let host): ("--domain", host)
            }
        let quoted = "'" + value.fields(separatedBy: "'").joined(separator: #"'\''"#) + "'"
        return "\(name) \(value.isPlain(with: "_.-=/:,") ? value : quoted)"
    }
}

extension UnitFile.Setting {
    fileprivate var optionGrant: Grant {
        .option("\(isServiceOption ? "X-Service" : section).\(key)")
    }
}
