import Base
import Compat
import Daemon
import Fetch
import Glibc

/// Brings rkt's images into podman's store, and keeps the keys that may sign ACI files.
struct AppImages {
    private static let keyStore = "/etc/rkt/trustedkeys"
    private let options: Options

    init(_ options: Options) { self.options = options }

    /// Returns the image's name in podman's store.
    func fetch(_ image: String) throws(Failure) -> String {
        if image.hasPrefix("docker://") { return try pull(String(image.dropFirst(9))) }
        if image.hasSuffix(".aci") || ["http://", "https://"].contains(where: image.hasPrefix) {
            return try withFolder { (folder) throws(Failure) in try load(image, in: folder) }
        }
        let local = AppImage.localName(of: image)
        if try Podman.inspect("image", local) != nil { return local }
        if image.hasPrefix("localhost/aci/") { return image }
        // Whoever trusts keys from the registry's HTTPS server trusts the images from it as much.
        guard options.skips("image") || options.has("trust-keys-from-https") else {
            throw Failure(
                "'\(image)' is not in the store, and ACI discovery is not supported. "
                    + "Use docker://\(image), or the URL of an ACI file")
        }
        return try pull(image.replacing(",version=", with: ":"))
    }

    private func pull(_ image: String) throws(Failure) -> String {
        let isWanted = options.has("no-store") || options["pull-policy"] == "update"
        if !isWanted, try Podman.inspect("image", image) != nil { return image }
        let insecure = options.skips("http") || options.skips("tls") ? ["--tls-verify=false"] : []
        try Subprocess.output(of: Podman.command(["pull"] + insecure + ["--", image]))
        return image
    }

    private func withFolder<Value>(_ body: (String) throws(Failure) -> Value) throws(Failure)
        -> Value
    {
        let folder = try ThisProcess.temporaryFolder(in: "/var/tmp")
        defer { _ = try? Subprocess.run(["rm", "-rf", folder]) }
        return try body(folder)
    }

    private func copy(_ source: String, to path: String) throws(Failure) {
        guard source.contains("://") else {
            try Subprocess.output(of: ["cp", "--", source, path])
            return
        }
        let allowsHTTP = options.skips("http") || options.has("insecure-allow-http")
        let checks =
            ["--proto", allowsHTTP ? "=http,https" : "=https"]
            + (options.skips("tls") ? ["-k"] : [])
        for (name, value) in ProxySettings.current.variables.map({ $0.halves(at: "=") }) {
            ThisProcess.set(name, value)
        }
        try Subprocess.output(of: ["curl", "-fsSL", "-o", path] + checks + ["--", source])
    }

    // MARK: ACI files

    /// Works on a private copy, so that the file cannot change after it is verified.
    private func load(_ source: String, in folder: String) throws(Failure) -> String {
        let file = folder + "/image.aci"
        try copy(source, to: file)
        // A small archive can hold a huge manifest, so only enough is read to tell that it is too large.
        let script = #"tar -xOf "$0" --occurrence=1 --no-anchored manifest | head -c "$1""#
        let manifest = try Subprocess.output(of: [
            "sh", "-c", script, file, "\(2 * AppImage.manifestLimit)",
        ])
        let image = try AppImage(manifest: Array(manifest.utf8))
        if !options.skips("image") { try verify(file, from: source, image, in: folder) }
        let tree = folder + "/tree"
        try ThisProcess.files("create '\(tree)'") { try SmallFile.makeFolder(tree) }
        let exact = ["--numeric-owner", "--xattrs", "--xattrs-include=*"]
        try Subprocess.output(of: ["tar", "-xpf", file, "-C", tree] + exact)
        var root = stat()
        guard unsafe lstat(tree + "/rootfs", &root) == 0, root.st_mode & S_IFMT == S_IFDIR else {
            throw Failure("'\(source)' has no directory 'rootfs'")
        }
        try Subprocess.output(of: ["tar", "-cf", file, "-C", tree + "/rootfs"] + exact + ["."])
        let changes = image.changes.map { "--change=" + $0 }
        try Subprocess.output(
            of: Podman.command(["import", "--quiet"] + changes + [file, image.localName]))
        return image.localName
    }

    private func verify(_ file: String, from source: String, _ image: AppImage, in folder: String)
        throws(Failure)
    {
        let hint = "To run it unverified, add --insecure-options=image"
        let signature = options["signature"] ?? source + ".asc"
        guard (try? copy(signature, to: file + ".asc")) != nil else {
            throw Failure("cannot read the signature '\(signature)'. \(hint)")
        }
        let keys = image.keyFolders.map { "\(AppImages.keyStore)/\($0)" }.flatMap { path in
            ((try? SmallFile.names(in: path)) ?? []).map { "\(path)/\($0)" }
        }.filter { ThisProcess.text(at: $0)?.isEmpty == false }
        guard !keys.isEmpty else {
            throw Failure("no key is trusted for '\(image.name)'; see 'rkt trust'. \(hint)")
        }
        var keyrings: [String] = []
        for (index, key) in keys.enumerated() {
            let keyring = "\(folder)/\(index).gpg"
            try Subprocess.output(of: gpg(in: folder) + ["--output", keyring, "--dearmor", key])
            keyrings += ["--keyring", keyring]
        }
        let check = ["gpgv", "--homedir", folder] + keyrings + [file + ".asc", file]
        guard try Subprocess.capture(check, isQuiet: true).code == 0 else {
            throw Failure(
                "the signature of '\(source)' is not valid for a key trusted for '\(image.name)'")
        }
    }

    private func gpg(in folder: String) -> [String] {
        ["gpg", "--homedir", folder, "--batch", "--quiet", "--no-autostart"]
    }

    // MARK: Keys

    func trust(_ sources: [String]) throws(Failure) {
        let prefix = options["prefix"]
        guard (prefix != nil) != options.has("root"), prefix.map(AppImage.isName) != false,
            !sources.isEmpty
        else {
            throw Failure("specify --prefix NAME or --root, and a key file or URL", exitCode: 2)
        }
        let target = AppImages.keyStore + (prefix.map { "/prefix.d/\($0)" } ?? "/root.d")
        for source in sources {
            try withFolder { (folder) throws(Failure) in
                let key = folder + "/key"
                try copy(source, to: key)
                let fingerprint = try review(key, in: folder)
                let path = "\(target)/\(fingerprint.lowercased())"
                try ThisProcess.files("write '\(path)'") {
                    try SmallFile.makeFolder(target)
                    try SmallFile.replace(path, SmallFile.read(key, limit: 1 << 20))
                }
                ThisProcess.print(
                    "Added key for \(prefix.map { "prefix \"\($0)\"" } ?? "root") at \"\(path)\"")
            }
        }
    }

    private func review(_ key: String, in folder: String) throws(Failure) -> String {
        let listing = try Subprocess.output(
            of: gpg(in: folder) + ["--with-colons", "--show-keys", key])
        let rows = listing.split(separator: "\n").map { $0.split(separator: ":") }
        guard rows.count(where: { $0.first == "pub" }) == 1,
            let fingerprint = rows.first(where: { $0.first == "fpr" })?.last
        else { throw Failure("the file must hold exactly one public key") }
        if !options.has("skip-fingerprint-review") {
            ThisProcess.printError("Key fingerprint: \(fingerprint)\nTrust this key (yes/no)?")
            guard readLine() == "yes" else { throw Failure("the key was not added") }
        }
        return String(fingerprint)
    }
}
