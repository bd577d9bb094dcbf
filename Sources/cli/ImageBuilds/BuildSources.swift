internal import Base

/// What the stages of one target read.
package struct BuildSources: Equatable {
    /// The images of FROM, `COPY --from` and `RUN --mount`.
    package private(set) var images: [String] = []
    /// Patterns for paths of the context. "." is all of it.
    package private(set) var paths: [String] = []

    /// Nil if only the builder can tell, as with the download of an ADD.
    package init?(_ file: Dockerfile, target: String?, arguments: [String]) {
        let values = BuildArguments(arguments, for: file)
        var open = target.map(file.stages(named:)) ?? Array(file.stages.indices.suffix(1))
        guard !file.isForeign, !open.isEmpty else { return nil }
        var seen: Set<Int> = []
        while let index = open.popLast() {
            guard seen.insert(index).inserted else { continue }
            guard let base = values.expand(file.stages[index].base),
                let others = read(file.stages[index].instructions)
            else { return nil }
            open += follow(base, to: file.stages(named: base).filter { $0 < index })
            for name in others { open += follow(name, to: file.stages(named: name)) }
        }
        (images, paths) = (images.withoutRepeats.sorted(), paths.withoutRepeats.sorted())
    }

    /// A name that no stage has is an image.
    private mutating func follow(_ name: String, to stages: [Int]) -> [Int] {
        if stages.isEmpty, name != "scratch" { images.append(name) }
        return stages
    }

    /// Adds the paths, and returns the names of the stages and images that are read.
    private mutating func read(_ instructions: [Dockerfile.Instruction]) -> [String]? {
        guard !instructions.contains(where: \.isOpaque) else { return nil }
        paths += instructions.flatMap(\.contextPaths)
        let origins = instructions.flatMap(\.reads).compactMap(\.origin)
        return origins.allSatisfy(\.isLiteral) ? origins : nil
    }
}

extension Dockerfile {
    /// A stage is also known by its number.
    func stages(named name: String) -> [Int] {
        stages.indices.filter { stages[$0].name == name.lowercased() || String($0) == name }
    }
}

extension Dockerfile.Instruction {
    /// A nil `origin` is the context.
    fileprivate typealias Read = (origin: String?, path: String)

    private var sources: [String] { words.dropLast().filter { !$0.hasPrefix("<<") } }

    /// It downloads something, or reads on behalf of a later stage.
    fileprivate var isOpaque: Bool {
        keyword == "ONBUILD"
            || keyword == "ADD" && values(of: "--checksum").isEmpty
                && sources.contains { $0.contains(":") || $0.contains("$") }
    }

    /// Patterns for what it copies or mounts from the context.
    var contextPaths: [String] {
        reads.filter { $0.origin == nil }.map { $0.path.isLiteral ? $0.path : "." }
    }

    fileprivate var reads: [Read] {
        switch keyword {
        case "COPY", "ADD": sources.map { (values(of: "--from").last, $0) }
        case "RUN": values(of: "--mount").compactMap(Self.read(ofMount:))
        default: []
        }
    }

    private static func read(ofMount mount: String) -> Read? {
        let options = mount.split(separator: ",").map(\.assignment)
        let value = { (names: [String]) in
            options.last { names.contains($0.name.lowercased()) }?.value
        }
        let isOwn = ["cache", "tmpfs", "secret", "ssh"].contains(value(["type"]) ?? "")
        guard !isOwn || value(["from"]) != nil else { return nil }
        return (value(["from"]), value(["source", "src"]) ?? ".")
    }
}

extension String {
    /// The builder takes it as it is written.
    fileprivate var isLiteral: Bool { !contains(where: "$\"'\\`".contains) }
}
