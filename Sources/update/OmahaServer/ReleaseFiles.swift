internal import Base
internal import ClusterModel
package import Wire

/// Registers the files of a release. Each change returns a line that says what was added or replaced.
extension OmahaApplication {
    package var files: [OmahaPackage] { packages + extraFiles }

    mutating func addRelease(_ package: OmahaPackage) throws(RequestError) -> String {
        let old = packages.firstIndex(where: package.hasSameClients).map { packages.remove(at: $0) }
        try requireUnusedName(package)
        packages.append(package)
        let delta =
            package.baseVersion.isEmpty ? "" : "the delta from version \(package.baseVersion) to "
        let stranded = extraFiles.count {
            package.canCarry($0) && $0.url == old?.url && $0.url != package.url
        }
        return "added \(delta)version \(package.version)\(package.remarks(replacing: old))"
            + (stranded == 0
                ? "" : "; add its \(counted(stranded, "extra file")) again with this --url")
    }

    /// A file with another name than the version's payload is offered after it.
    mutating func addFile(_ file: OmahaPackage) throws(RequestError) -> String {
        let payloads = packages.filter { $0.canCarry(file) }
        guard let first = payloads.first, !payloads.contains(where: { $0.name == file.name }) else {
            return try addRelease(file)
        }
        guard let payload = payloads.first(where: { $0.url == file.url }) else {
            throw .failed(
                "version \(file.version) has the payload '\(first.name)', and an extra file needs the same --url. To replace the payload, use its name, or remove the release first"
            )
        }
        let index = extraFiles.firstIndex { file.hasSameClients($0) && $0.name == file.name }
        let old = index.map { extraFiles.remove(at: $0) }
        try requireUnusedName(file)
        guard extraFiles.count(where: { $0.version == file.version }) < Limits.extraFiles else {
            throw .failed("a version may have \(Limits.extraFiles) extra files at most")
        }
        extraFiles.append(file)
        return
            "added '\(file.name)' to version \(file.version), as an extra file after the payload '\(payload.name)'"
            + file.remarks(replacing: old)
    }

    private func requireUnusedName(_ file: OmahaPackage) throws(RequestError) {
        guard let other = files.first(where: { $0.name == file.name && $0.url == file.url }) else {
            return
        }
        throw .failed(
            "'\(file.name)' is already the file of version \(other.version). Rename it, or use another --url"
        )
    }
}

extension OmahaPackage {
    fileprivate func hasSameClients(_ other: OmahaPackage) -> Bool {
        (version, baseVersion, board) == (other.version, other.baseVersion, other.board)
    }

    /// Whether this is a payload for some of the clients that the file is meant for.
    fileprivate func canCarry(_ file: OmahaPackage) -> Bool {
        version == file.version && baseVersion.isEmpty
            && (board == file.board || board.isEmpty || file.board.isEmpty)
    }

    fileprivate func remarks(replacing old: OmahaPackage?) -> String {
        let replaced = old.map { $0 == self ? "" : "; it replaces the earlier '\($0.name)'" } ?? ""
        return replaced
            + (url.isEmpty
                ? "; the server reads it from /var/lib/martlet/update-server/\(name)" : "")
    }
}
