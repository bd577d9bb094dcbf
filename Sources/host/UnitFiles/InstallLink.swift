/// A symbolic link that a unit's `[Install]` section asks for, as `systemctl enable` makes it; systemd.unit(5).
///
/// `Also=` makes no link: every unit gets its own links when it is loaded.
package struct InstallLink: Hashable, Sendable {
    /// "main.service.wants"; nil for an alias, which lies beside the unit file.
    package let directory: String?
    package let name: String
    /// The unit that it points to.
    package let unit: String

    /// Relative to the directory of the unit file.
    package var path: String { directory.map { "\($0)/\(name)" } ?? name }
    /// Relative to the link.
    package var target: String { directory == nil ? unit : "../\(unit)" }

    private static let dependencies = [
        ("WantedBy", "wants"), ("RequiredBy", "requires"), ("UpheldBy", "upholds"),
    ]

    /// The links of the unit file `text`. A word that is no unit name makes none.
    package static func all(in text: String, of unit: String) -> [InstallLink] {
        guard let unit = try? UnitName(unit) else { return [] }
        let file = UnitFile(text)
        var links: [InstallLink] = []
        for (key, suffix) in dependencies {
            links += names(key, in: file, of: unit).map { "\($0).\(suffix)" }
                .filter { $0.utf8.count <= Limits.name }
                .map { InstallLink(directory: $0, name: unit.description, unit: unit.description) }
        }
        return links + names("Alias", in: file, of: unit).compactMap { alias($0, of: unit) }
    }

    /// An alias has the type and the instance of its unit; a template stands for that instance.
    private static func alias(_ word: String, of unit: UnitName) -> InstallLink? {
        guard var alias = try? UnitName(word), alias.description == word else { return nil }
        if alias.isTemplate, let instance = unit.instance {
            guard let named = try? UnitName("\(alias.prefix)@\(instance).\(alias.kind)") else {
                return nil
            }
            alias = named
        }
        guard alias != unit, alias.kind == unit.kind, alias.instance == unit.instance else {
            return nil
        }
        return InstallLink(directory: nil, name: alias.description, unit: unit.description)
    }

    /// The unit names of a list setting, sorted. An empty assignment resets the list.
    private static func names(_ key: String, in file: UnitFile, of unit: UnitName) -> [String] {
        var names: Set<String> = []
        for setting in file.settings where setting.section == "Install" && setting.key == key {
            if setting.value.isEmpty { names = [] }
            let words = setting.value.split { " \t\"'".contains($0) }
            names.formUnion(words.map { unit.expand(String($0)) })
        }
        return names.sorted().filter { $0.contains(".") && (try? UnitName($0)) != nil }
    }
}
