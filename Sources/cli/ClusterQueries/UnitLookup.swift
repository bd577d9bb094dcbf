package import ClusterModel
package import CommandBase
package import UnitFiles

/// Finds the unit that a user means. A name without a suffix, such as `web`, means the template
/// `web@.service` if that exists and `web.service` does not.
package enum UnitLookup {
    package static func name(
        _ word: String, _ session: CommandContext,
        exists: (UnitName) throws(CommandError) -> Bool
    ) throws(CommandError) -> UnitName {
        let name = try session.unitName(word)
        guard isBare(word, name), try !exists(name),
            let template = try? session.unitName(word + "@"), try exists(template)
        else { return name }
        return template
    }

    package static func name(_ word: String, _ session: CommandContext, in view: ClusterView)
        throws(CommandError) -> UnitName
    {
        try name(word, session) { (try? view.requireUnit($0)) != nil }
    }

    /// Each name that the word can mean. A service changes from one to the other with its replicas.
    package static func forms(of word: String, _ session: CommandContext) throws(CommandError)
        -> [UnitName]
    {
        let name = try session.unitName(word)
        return [name]
            + (isBare(word, name) ? [try? session.unitName(word + "@")] : []).compactMap { $0 }
    }

    /// The instances of a template, or else the unit itself.
    package static func instances(of name: UnitName, in view: ClusterView) -> [UnitName] {
        guard name.isTemplate else { return [name] }
        return view.units.compactMap { try? UnitName($0) }.filter { $0.template == name }
    }

    private static func isBare(_ word: String, _ name: UnitName) -> Bool {
        name.instance == nil && name.stem.hasSuffix(word)
    }
}
