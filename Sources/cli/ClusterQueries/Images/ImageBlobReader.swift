internal import Base
internal import Client
package import ClusterModel
package import CommandBase
internal import EventLoop
internal import ImageCatalog
internal import ImageFormat
package import Wire

/// Reads a blob of an image of the cluster from a machine that has it.
package struct ImageBlobReader {
    private let view: ClusterView
    private let session: CommandContext

    package init(_ view: ClusterView, _ session: CommandContext) {
        (self.view, self.session) = (view, session)
    }

    func content(of blob: ImageBlob) throws(CommandError) -> [UInt8] {
        try fromAnyHolder(of: blob) { address throws(CommandError) in
            var content: [UInt8] = []
            try download(blob, from: address) { content += $0 }
            return content
        }
    }

    package func copy(_ blob: ImageBlob, to path: String) throws(CommandError) {
        try fromAnyHolder(of: blob) { address throws(CommandError) in
            Descriptor.remove(path)
            let file = try Descriptor.create(path)
            defer { Descriptor.close(file) }
            var failure: String?
            try download(blob, from: address) {
                failure = failure ?? Descriptor.write($0, to: file)
            }
            if let failure { throw .failed("cannot write '\(path)': \(failure)") }
        }
    }

    private func fromAnyHolder<Value>(
        of blob: ImageBlob, _ read: (Address) throws(CommandError) -> Value
    ) throws(CommandError) -> Value {
        var failure = CommandError.failed("no machine that has it is online")
        let holders = BlobPlacement(view.pushedImages.inventories).holders(of: blob.sha256)
        for address in holders.compactMap({ try? Address($0.inventory.address) }) {
            do throws(CommandError) { return try read(address) } catch { failure = error }
        }
        throw failure
    }

    private func download(_ blob: ImageBlob, from address: Address, output: ([UInt8]) -> Void)
        throws(CommandError)
    {
        let connection = try session.client().machine(at: address)
        defer { connection.close() }
        let decoder = BlobDecoder(sha256: blob.sha256, limit: blob.size)
        var request = ImageFetchRequest(sha256: blob.sha256)
        while true {
            let part: ImageFetchResponse = try session.call("read the image") {
                connection.fetchBlob(request, within: .seconds(20), then: $1)
            }
            guard decoder.decode(part.bytes, output: { output(Array($0)) }),
                part.isLast ? decoder.finish() : !part.bytes.isEmpty
            else { throw .failed("a blob of it is damaged") }
            if part.isLast { return }
            request.offset += UInt64(part.bytes.count)
        }
    }
}
