internal import ClusterModel
internal import Records
internal import Wire

/// The stored names of a project's secrets.
///
/// A new value gets a new name, such as "db_password.3". The units that use it change with it, and a
/// rollback finds the old value. The name says nothing about the value.
package struct ProjectSecrets {
    /// By the names in the Compose file.
    package private(set) var names: [String: String] = [:]
    private var added: [(name: String, value: [UInt8])] = []

    /// `stored` has the secrets of the project's namespace, and `owned` those that it has written.
    package init(
        _ wanted: [(name: String, value: [UInt8])], stored: [String: [UInt8]], owned: [String]
    ) {
        for (name, value) in wanted {
            let stem = ProjectSecrets.stem(of: name)
            let versions = owned.filter { $0.hasPrefix(stem) }
            if let same = versions.last(where: { stored[$0] == value }) {
                names[name] = same
                continue
            }
            var number =
                versions.compactMap { UInt32($0.dropFirst(stem.count)) }.max().map(Int.init) ?? 0
            repeat {
                number += 1
            } while stored["\(stem)\(number)"] != nil
                || added.contains { $0.name == "\(stem)\(number)" }
            names[name] = "\(stem)\(number)"
            added.append(("\(stem)\(number)", value))
        }
    }

    package init() {}

    private static func stem(of name: String) -> String {
        let valid = name.drop { !$0.isLetter && !$0.isNumber }.prefix(Limits.secretStem).map {
            $0.isASCII && ($0.isLetter || $0.isNumber || "_-.".contains($0)) ? $0 : "_"
        }
        return (valid.first == nil || valid.first == "_" ? "s" : "") + String(valid) + "."
    }

    /// Stores the new values that are `used`, and deletes the owned ones that are not.
    func writes(_ keys: ProjectKeys, used: Set<String>, owned: inout [String]) -> [GuardedWrite] {
        let (new, unused) = (
            added.filter { used.contains($0.name) }, owned.filter { !used.contains($0) }
        )
        owned = owned.filter(used.contains) + new.map(\.name)
        return new.map {
            let key = keys.secret($0.name)
            return GuardedWrite(key: key, revision: 0, operation: .put(key, $0.value))
        } + unused.map { GuardedWrite(key: keys.secret($0), operation: .delete(keys.secret($0))) }
    }
}
