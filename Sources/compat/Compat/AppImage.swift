internal import Base

/// The manifest of an ACI file, as the App Container specification defines it.
package struct AppImage: Equatable, Sendable {
    package let name: String
    package let version: String
    /// The `--change` options of `podman import`.
    package private(set) var changes: [String] = []

    /// Labels of an imported image that keep the names of mount points and ports.
    static let mountLabel = "rkt.mount."
    static let portLabel = "rkt.port."

    /// In bytes.
    package static let manifestLimit = 1 << 20

    package init(manifest bytes: [UInt8]) throws(Failure) {
        guard bytes.count <= AppImage.manifestLimit else {
            throw Failure("the image manifest is larger than \(AppImage.manifestLimit >> 20) MiB")
        }
        guard let manifest = try? JSON(parsing: bytes), manifest["acKind"]?.text == "ImageManifest",
            let name = manifest["name"]?.text, AppImage.isName(name)
        else { throw Failure("the file has no valid image manifest") }
        guard manifest["dependencies"]?.items?.isEmpty != false else {
            throw Failure("images with dependencies are not supported")
        }
        self.name = name
        let labels = manifest["labels"]?.items ?? []
        version = labels.first { $0["name"]?.text == "version" }?["value"]?.text ?? "latest"
        guard let app = manifest["app"] else { return }
        let named = { (key: String) in
            (app[key]?.items ?? []).compactMap { item in item["name"]?.text.map { ($0, item) } }
        }
        if let command = app["exec"], command.items?.isEmpty == false {
            changes.append("ENTRYPOINT \(command.line)")
        }
        if let user = app["user"]?.text, !user.isEmpty {
            changes.append("USER \(user)" + (app["group"]?.text.map { ":\($0)" } ?? ""))
        }
        if let folder = app["workingDirectory"]?.text, !folder.isEmpty {
            changes.append("WORKDIR \(folder)")
        }
        changes += named("environment").map { "ENV \($0)=\($1["value"]?.text ?? "")" }
        changes += named("mountPoints").map {
            "LABEL \(AppImage.mountLabel)\($0)=\($1["path"]?.text ?? "")"
        }
        changes += named("ports").map {
            let port = "\($1["port"]?.integer ?? 0)/\($1["protocol"]?.text ?? "tcp")"
            return "LABEL \(AppImage.portLabel)\($0)=\(port)"
        }
    }

    /// Such a name is also a safe relative path.
    package static func isName(_ text: String) -> Bool {
        text.split(separator: "/", omittingEmptySubsequences: false).allSatisfy { part in
            !part.isEmpty && !part.hasPrefix(".")
                && part.allSatisfy {
                    $0.isASCII && ($0.isLowercase || $0.isNumber || "-._~".contains($0))
                }
        }
    }

    /// The name in podman's store.
    package var localName: String { AppImage.localName(of: "\(name):\(version)") }

    /// For `NAME[:VERSION]` or `NAME,version=VERSION`.
    package static func localName(of reference: String) -> String {
        let (name, version) = reference.replacing(",version=", with: ":").halves(at: ":")
        let plain = { (text: String) in String(text.map { "~+".contains($0) ? "-" : $0 }) }
        return "localhost/aci/\(plain(name)):\(plain(version ?? "latest"))"
    }

    /// The directories, below the key store, whose keys may sign this image.
    package var keyFolders: [String] {
        let parts = name.split(separator: "/")
        return ["root.d"]
            + parts.indices.map { "prefix.d/" + parts[...$0].joined(separator: "/") }
    }
}
