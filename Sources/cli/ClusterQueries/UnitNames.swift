package import CommandBase
package import UnitFiles

extension CommandContext {
    /// The default namespace for unit names that have none.
    package var namespace: String? { globalOptions.namespace ?? variable("MARTLET_NAMESPACE") }

    package func unitName(_ text: String) throws(CommandError) -> UnitName {
        try CommandContext.unitName(text, of: namespace)
    }

    package static func unitName(
        _ text: String, of namespace: String?
    ) throws(CommandError) -> UnitName {
        do throws(UnitFault) {
            return try UnitName(text, of: namespace?.isEmpty == true ? nil : namespace)
        } catch {
            throw .usage(error.message)
        }
    }
}
