package import Base

/// A release's bill of materials, as an SPDX 2.3 document in JSON.
extension ReleaseManifest {
    /// Nil if the manifest lists no packages. `time` is in seconds since 1970.
    package func spdx(by tool: String, at time: UInt64) -> JSON? {
        guard let list = packages?.packages else { return nil }
        let release = JSON.fields([
            "SPDXID": .string("SPDXRef-Release"), "name": .string(product),
            "versionInfo": .string(version), "downloadLocation": .string("NOASSERTION"),
            "filesAnalyzed": .bool(false), "primaryPackagePurpose": .string("OPERATING-SYSTEM"),
        ])
        let ids = list.indices.map { "SPDXRef-Package-\($0 + 1)" }
        let relationships =
            [("SPDXRef-DOCUMENT", "DESCRIBES", "SPDXRef-Release")]
            + ids.map { ("SPDXRef-Release", "CONTAINS", $0) }
        return JSON.fields([
            "spdxVersion": .string("SPDX-2.3"), "dataLicense": .string("CC0-1.0"),
            "SPDXID": .string("SPDXRef-DOCUMENT"), "name": .string("\(product)-\(version)"),
            "documentNamespace": .string("urn:martlet:release:\(content)"),
            "creationInfo": JSON.fields([
                "created": .string(UTC.text(seconds: time)),
                "creators": .array([.string("Tool: \(tool)")]),
            ]),
            "packages": .array([release] + zip(list, ids).map { $0.spdx(id: $1) }),
            "relationships": .array(
                relationships.map {
                    JSON.fields([
                        "spdxElementId": .string($0), "relationshipType": .string($1),
                        "relatedSpdxElement": .string($2),
                    ])
                }),
        ])
    }
}

extension PackageList.Package {
    /// Scanners read the source package from the URL's `upstream`, or from `sourceInfo`.
    fileprivate func spdx(id: String) -> JSON {
        let escaped = { (text: String) in text.replacing("+", with: "%2B") }
        let url =
            "pkg:deb/debian/\(escaped(name))@\(escaped(version))?distro=debian-13"
            + "&upstream=\(escaped(source))%40\(escaped(sourceVersion))"
        let reference = JSON.fields([
            "referenceCategory": .string("PACKAGE-MANAGER"), "referenceType": .string("purl"),
            "referenceLocator": .string(url),
        ])
        return JSON.fields([
            "SPDXID": .string(id), "name": .string(name), "versionInfo": .string(version),
            "supplier": .string("Organization: Debian"), "downloadLocation": .string("NOASSERTION"),
            "filesAnalyzed": .bool(false),
            "sourceInfo": .string("built package from: \(source) \(sourceVersion)"),
            "externalRefs": .array([reference]),
        ])
    }
}
