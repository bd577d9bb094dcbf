internal import Base

/// The names of a project's volumes on the machines. They must never change: a unit with a new name
/// starts empty.
///
/// A project's name has neither `_` nor `.`, so the names of two projects, and of two kinds,
/// differ.
enum VolumeNames {
    /// `shop_data`, as in Docker.
    static func named(_ definition: Node, in project: ComposeProject) throws -> String {
        let usual =
            try definition.isExternal() ? definition.key : "\(project.name)_\(definition.key)"
        let name = try definition.explicitName() ?? usual
        guard name.isWord(with: "_.-"), name.unicodeScalars.first?.isAlphanumeric == true,
            !isQuadletFile(name),
            name.utf8.count <= longest
        else {
            throw definition.error(
                "invalid volume name '\(name)': use up to \(longest) letters, digits and '_.-', "
                    + "and no ending '.volume'"
            )
        }
        return name
    }

    /// `shop.db.data` for `./db/data`.
    static func local(_ path: String, isInHome: Bool, in project: ComposeProject) -> String {
        let home = project.workstation.environment["HOME"].flatMap {
            isInHome ? Path.resolve($0) : nil
        }
        let parts =
            home.map { ["~"] + Path.relative(path, to: $0) }
            ?? Path.relative(path, to: project.directory)
        return "\(project.name).\(joined(parts))"
    }

    /// `shop..web.var.cache`, to which each replica adds its number.
    static func anonymous(_ target: String, of service: Service, in project: ComposeProject)
        -> String
    {
        "\(project.name)..\(joined([service.label] + Path.components(target)))"
    }

    /// `shop...srv.data`: an empty state directory that stands for a path of the machine. Its
    /// record keeps a service there when the unit gets another name, and with the others that use
    /// the path.
    static func marker(ofHostPath path: String, in project: ComposeProject) -> String {
        "\(project.name)...\(joined(Path.components(path)))"
    }

    private static let longest = 200

    private static func isQuadletFile(_ name: String) -> Bool {
        [".volume", ".image"].contains(where: name.hasSuffix)
    }

    /// Parts that cannot be written as they are get a hash, so that they stay apart.
    private static func joined(_ parts: [String]) -> String {
        let plain = parts.map {
            $0.unicodeScalars.filter { $0.isAlphanumeric || $0.isOne(of: "_-") }.string
        }
        let name = plain.filter { !$0.isEmpty }.joined(separator: ".")
        guard plain != parts || parts.isEmpty || name.utf8.count > 100 || isQuadletFile("." + name)
        else { return name }
        return
            "\(name.prefix(100))-\(Hex.id(Hash64.of(Array(parts.joined(separator: "/").utf8))).prefix(8))"
    }
}
