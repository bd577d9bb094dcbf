import ReleaseBundle

/// Where the bytes of a bundle go, in order. Every method blocks. After an error it must not be used again.
protocol BundleSink: AnyObject {
    var header: BundleHeader? { get }
    func receive(_ bytes: [UInt8]) throws(UpdateError)
    func finish() throws(UpdateError)
}

extension BundleReader {
    /// `next(from:)`, which also refuses a release for another kind of machine.
    mutating func nextForThisMachine(from input: inout ArraySlice<UInt8>) throws(UpdateError)
        -> Item?
    {
        let item: Item?
        do {
            item = try next(from: &input)
        } catch {
            throw .refused(error)
        }
        guard case .header(let header)? = item, case let manifest = header.manifest,
            manifest.product != ReleaseBundle.product
                || manifest.architecture != ReleaseBundle.architecture
        else { return item }
        throw .refused(
            "it is \(manifest.product) for \(manifest.architecture), and this machine runs "
                + "\(ReleaseBundle.product) for \(ReleaseBundle.architecture)")
    }

    func requireEnd() throws(UpdateError) {
        do {
            _ = try finish()
        } catch {
            throw .refused(error)
        }
    }
}
