import Glibc

/// The files beside the tests: manifests as people write them, and the units that they are.
enum Corpus {
    private static let folder = String(#filePath.dropLast("Corpus.swift".count))

    static let manifests = names("Corpus", ".yaml")

    private static func names(_ part: String, _ end: String) -> [String] {
        guard let stream = opendir(folder + part) else { return [] }
        defer { closedir(stream) }
        var names: [String] = []
        while let entry = readdir(stream) {
            let name = withUnsafePointer(to: &entry.pointee.d_name) {
                $0.withMemoryRebound(to: CChar.self, capacity: 256) { String(cString: $0) }
            }
            if name.hasSuffix(end) { names.append(name) }
        }
        return names.sorted()
    }

    static func read(_ path: String) -> [UInt8]? {
        guard let file = fopen(folder + path, "r") else { return nil }
        defer { fclose(file) }
        var bytes: [UInt8] = []
        var block = [UInt8](repeating: 0, count: 65_536)
        while case let count = fread(&block, 1, block.count, file), count > 0 {
            bytes += block[..<count]
        }
        return bytes
    }

    /// With MARTLET_GOLDEN=write what is there now becomes what is expected.
    static func expected(_ path: String, _ found: [UInt8]) -> [UInt8]? {
        if let mode = getenv("MARTLET_GOLDEN"), String(cString: mode) == "write",
            let file = fopen(folder + path, "w")
        {
            fwrite(found, 1, found.count, file)
            fclose(file)
        }
        return read(path)
    }
}
