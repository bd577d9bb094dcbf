internal import Catalog
package import CommandBase

/// The names that `martlet service list` shows, for shell completion.
package enum ServiceNames {
    package static func read(_ session: CommandContext) throws(CommandError) -> [String] {
        try CatalogReader(session).catalog().names
    }
}
