/// `tmpfs`, and the entries of `volumes` with that type.
extension ServiceConverter {
    func convertTmpfsList() throws {
        for entry in try node.items("tmpfs") where try !entry.text().isEmpty {
            let halves = try entry.text().fields(":", maxSplits: 1)
            let options = halves.dropFirst().flatMap { $0.fields(",") }.filter { !$0.isEmpty }
            addTmpfs(at: halves[0], options: options, entry)
        }
    }

    func convert(tmpfs mount: Mount) throws {
        let details = mount.node["tmpfs"]
        let options = [
            mount.isReadOnly ? "ro" : nil, try details?["size"].map { "size=\(try $0.bytes())" },
            try details?["mode"].map { "mode=\(String(try $0.mode(), radix: 8))" },
        ].compactMap { $0 }
        addTmpfs(at: mount.target, options: options, mount.node)
    }

    /// Docker's tmpfs runs no programs, and starts without the image's files.
    private static func withDefaults(_ options: [String]) -> [String] {
        let open = ["exec", "tmpcopyup"].filter {
            !options.contains($0) && !options.contains("no" + $0)
        }
        return options + open.map { "no" + $0 }
    }

    private func addTmpfs(at target: String, options written: [String], _ origin: Node) {
        let options = ServiceConverter.withDefaults(written)
        let values = options.filter { $0.contains("=") }
        if values.allSatisfy({ $0.hasPrefix("size=") || $0.hasPrefix("mode=") }) {
            let ending = options.isEmpty ? "" : ":" + options.joined(separator: ",")
            return set("Tmpfs", or: "--tmpfs", target + ending, origin)
        }
        // podman 5.4 refuses options such as `uid=`, but hands the kernel all that follows the size
        // in a quoted field. The default size is the kernel's.
        let size = values.last { $0.hasPrefix("size=") } ?? "size=50%"
        let data = ([size] + values.filter { !$0.hasPrefix("size=") }).joined(separator: ",")
        let fields =
            ["type=tmpfs", "destination=\(target)", "tmpfs-\(data)"]
            + options.filter { !$0.contains("=") }
        pass("--mount=" + fields.map(ServiceConverter.csvField).joined(separator: ","), origin)
    }

    private static func csvField(_ text: String) -> String {
        text.unicodeScalars.contains { $0.isOne(of: ",\"") }
            ? "\"\(text.fields("\"").joined(separator: "\"\""))\"" : text
    }
}
