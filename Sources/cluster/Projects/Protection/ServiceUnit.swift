internal import ServiceRegistration
internal import UnitFiles

/// The unit file of one service, parsed once.
struct ServiceUnit {
    let service: String
    let name: UnitName
    let text: String
    let file: UnitFile
    let spec: UnitSpec

    init(_ service: String, _ name: UnitName, text: String) {
        self.service = service
        self.name = name
        self.text = text
        file = UnitFile(text)
        spec = UnitSpec(file, of: name)
    }

    /// The unit itself, or the first instance of a template.
    var instance: UnitName { name.isTemplate ? name.instance(1) : name }

    /// Those of `instance`, with the relative mounts that may become one.
    var volumes: [UnitVolume] { spec.withLatentVolumes.volumes.map { $0.resolved(for: instance) } }

    var openings: [PortOpening] { PortOpening.all(in: file, of: instance) }

    var faultCount: Int {
        var faults: [UnitFault] = []
        _ = UnitSpec(file, of: name, &faults)
        return faults.count
    }

    /// The lines of an option of `[X-Martlet]`.
    func options(_ key: String) -> [UnitFile.Setting] {
        file.settings.filter { $0.section == "X-Martlet" && $0.key == key }
    }

    /// With other lines in the place of those with these numbers. A file that was edited by hand may
    /// have continued lines, and then stays as it is.
    func replacing(_ replacements: [Int: [String]]) -> ServiceUnit {
        var lines = text.utf8.split(separator: 0x0A, omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }
        guard !replacements.isEmpty, !text.utf8.contains(0x0D),
            !lines.contains(where: { $0.utf8.last == UInt8(ascii: "\\") })
        else { return self }
        lines = lines.enumerated().flatMap { replacements[$0.offset + 1] ?? [$0.element] }
        while ["", "[X-Martlet]"].contains(lines.last) { lines.removeLast() }
        return ServiceUnit(service, name, text: lines.map { $0 + "\n" }.joined())
    }

    /// With these values for an option of `[X-Martlet]`.
    func setting(_ key: String, to values: [String]) -> ServiceUnit {
        let lines = values.map { "\(key)=\($0)" }
        guard let first = file.settings.first(where: { $0.section == "X-Martlet" }) else {
            return ServiceUnit(
                service, name,
                text: text + (["", "[X-Martlet]"] + lines).map { $0 + "\n" }.joined())
        }
        var replacements = [first.line: lines + (first.key == key ? [] : [first.written])]
        for old in options(key) where old.line != first.line { replacements[old.line] = [] }
        return replacing(replacements)
    }
}

extension UnitFile.Setting {
    var written: String { "\(key)=\(value)" }

    /// Whether it is `Domain=` or `IngressPort=`.
    var namesIngress: Bool {
        section.hasPrefix("X-Service") && ["Domain", "IngressPort"].contains(key)
    }

    /// The options of a domain or port have one order and one spelling in it.
    var canonicalValue: String {
        guard namesIngress, case let words = IngressWords(value),
            let options = try? DomainOptions(words.options, among: DomainOptions.Name.allCases)
        else { return value }
        return (words.names + options.words).joined(separator: " ")
    }
}
