internal import Base
package import ClusterModel
package import CommandBase
internal import ImageCatalog
package import UnitFiles
package import Wire

/// Reads the config of an image of the cluster from a machine that has it.
package struct ImageConfigReader {
    private let view: ClusterView
    private let session: CommandContext

    package init(_ view: ClusterView, _ session: CommandContext) {
        (self.view, self.session) = (view, session)
    }

    package func config(of image: PushedImage) throws(CommandError) -> ImageConfig {
        let wanted = view.architectures.first
        let platform = image.platforms.first { $0.architecture == wanted } ?? image.platforms.first
        guard let blob = platform?.config else { throw .failed("it has no config") }
        let bytes = try ImageBlobReader(view, session).content(of: blob)
        return ImageConfig((try? JSON(parsing: bytes))?["config"])
    }
}
