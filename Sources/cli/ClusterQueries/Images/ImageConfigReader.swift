internal import Base
internal import Client
package import ClusterModel
package import CommandBase
internal import EventLoop
internal import ImageCatalog
internal import ImageFormat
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
        var failure = CommandError.failed("no machine that has it is online")
        let holders = BlobPlacement(view.pushedImages.inventories).holders(of: blob.sha256)
        for address in holders.compactMap({ try? Address($0.inventory.address) }) {
            do throws(CommandError) {
                let bytes = try download(blob, from: address)
                return ImageConfig((try? JSON(parsing: bytes))?["config"])
            } catch {
                failure = error
            }
        }
        throw failure
    }

    private func download(_ blob: ImageBlob, from address: Address) throws(CommandError) -> [UInt8]
    {
        let connection = try session.client().machine(at: address)
        defer { connection.close() }
        let decoder = BlobDecoder(sha256: blob.sha256, limit: blob.size)
        var (request, content) = (ImageFetchRequest(sha256: blob.sha256), [UInt8]())
        while true {
            let part: ImageFetchResponse = try session.call("read its config") {
                connection.fetchBlob(request, within: .seconds(20), then: $1)
            }
            guard decoder.decode(part.bytes, output: { content += $0 }),
                part.isLast ? decoder.finish() : !part.bytes.isEmpty
            else { throw .failed("its config is damaged") }
            if part.isLast { return content }
            request.offset += UInt64(part.bytes.count)
        }
    }
}
