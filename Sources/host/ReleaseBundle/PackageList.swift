package import Base

/// The Debian packages that a release has files of, as its /usr/share/martlet/debian-packages lists them.
package struct PackageList: Equatable, Sendable {
    package struct Package: Equatable, Sendable {
        package var name: String
        package var version: String
        /// Debian's security tracker knows a package by these two.
        package var source: String
        package var sourceVersion: String
        /// The version is in the security archive. Only a builder's list says so.
        package var isSecurity = false

        /// Each kernel has a name of its own.
        fileprivate static func family(of name: String) -> String {
            name.hasPrefix("linux-image-") ? "linux-image-" : name
        }
    }

    package static let path = "/usr/share/martlet/debian-packages"

    package var packages: [Package] = []
    /// The date of the newest package, in seconds since 1970; 0 if the list does not say.
    package var newest: UInt64 = 0

    /// Each line has a name and a version, a source and its version, and maybe an archive, between tabs.
    /// Returns nil if a line has another form, or if there is none.
    package init?(_ bytes: [UInt8]) {
        for line in String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isNewline) {
            if line.hasPrefix("# newest ") { newest = UInt64(line.dropFirst(9)) ?? 0 }
            guard !line.hasPrefix("#") else { continue }
            guard let package = Package(line.split(separator: "\t").map(String.init)) else {
                return nil
            }
            packages.append(package)
        }
        guard (1...BundleLimits.packages).contains(packages.count) else { return nil }
    }

    /// Identifies the names and versions.
    package var digest: String {
        SHA256.of(Array(packages.map { "\($0.name) \($0.version)\n" }.sorted().joined().utf8))
    }

    package var kernel: Package? { package(like: "linux-image-") }
    package var hasGenericKernel: Bool { kernel.map { !$0.name.contains("-cloud-") } ?? false }

    /// The package of this name, or the kernel for that of another kernel.
    package func package(like name: String) -> Package? {
        packages.first { Package.family(of: $0.name) == Package.family(of: name) }
    }

    /// The packages that differ in a later list, sorted by name.
    package func changes(to later: PackageList) -> [(old: Package?, new: Package?)] {
        let index = { (list: PackageList) in
            Dictionary(list.packages.map { (Package.family(of: $0.name), $0) }) { $1 }
        }
        let (old, new) = (index(self), index(later))
        return Set(old.keys).union(new.keys).sorted().map { (old[$0], new[$0]) }.filter {
            $0?.version != $1?.version || $0?.name != $1?.name
        }
    }
}

extension PackageList.Package {
    fileprivate init?(_ words: [String]) {
        let isWord = { (word: String) in
            (1...BundleLimits.packageWord).contains(word.utf8.count)
                && word.allSatisfy {
                    $0.isASCII && ($0.isLetter || $0.isNumber || ".+-~:".contains($0))
                }
        }
        guard (4...5).contains(words.count), words.allSatisfy(isWord) else { return nil }
        self.init(
            name: words[0], version: words[1], source: words[2], sourceVersion: words[3],
            isSecurity: words.dropFirst(4).first == "security")
    }
}

/// The list in a manifest.
extension PackageList {
    package var json: JSON {
        let rows = packages.map {
            JSON.fields([
                "name": .string($0.name), "version": .string($0.version),
                "source": .string($0.source), "source_version": .string($0.sourceVersion),
            ])
        }
        return JSON.fields(["newest": .integer(Int64(clamping: newest)), "list": .array(rows)])
    }

    init?(_ json: JSON) {
        guard let rows = json["list"]?.items, let time = json["newest"]?.integer else { return nil }
        newest = UInt64(clamping: time)
        packages = rows.compactMap { row in
            Package(["name", "version", "source", "source_version"].compactMap { row[$0]?.text })
        }
        guard packages.count == rows.count else { return nil }
    }
}

extension JSON {
    static func fields(_ pairs: KeyValuePairs<String, JSON>) -> JSON {
        .object(pairs.map { .init($0, $1) })
    }
}
