internal import ReleaseBundle

/// Makes the layer cache of podman and buildah tell apart what Docker's does.
///
/// Their cache compares an instruction before its variables are replaced, so `ENV A=$A` keeps its
/// first value. It gives a stage from `scratch` the layers of any platform, and Debian 12's does not
/// look at the files that a RUN mounts. Another ARG, whose name is a hash of these things, separates
/// the layers that follow it.
package struct CacheKeys {
    private let file: Dockerfile
    private let arguments: BuildArguments
    private let context: BuildContext
    private let foreignPlatform: String?

    /// `foreignPlatform` is nil for the workstation's own.
    package init(
        _ file: Dockerfile, in context: BuildContext, arguments: [String], foreignPlatform: String?
    ) {
        (self.file, self.context, self.foreignPlatform) = (file, context, foreignPlatform)
        self.arguments = BuildArguments(arguments, for: file)
    }

    /// The Dockerfile with the keys. Nil if it needs none.
    package var keyedFile: [UInt8]? {
        let keys = keysByLine
        guard !keys.isEmpty else { return nil }
        let lines = file.bytes.rawLines.enumerated().flatMap { number, line in
            keys[number].map { [Array("ARG martlet_cache_\($0)=1".utf8)[...], line] } ?? [line]
        }
        return Array(lines.joined(separator: [UInt8(ascii: "\n")]))
    }

    /// A key comes as late as it can, so that the layers before it stay in use.
    private var keysByLine: [Int: String] {
        var keys: [Int: String] = [:]
        // The values that each stage leaves without a key, for the stages that are based on it.
        var left: [[String]] = []
        for stage in file.stages {
            let base = arguments.expand(stage.base)
            let parents = base.map(file.stages(named:)) ?? Array(left.indices)
            var values = parents.filter(left.indices.contains).flatMap { left[$0] }
            var platform = base == "scratch" ? foreignPlatform : nil
            for instruction in stage.instructions {
                let usesValues = instruction.hasVariables && instruction.keyword != "ARG"
                let others = [platform, mountedFiles(of: instruction)].compactMap { $0 }
                if !others.isEmpty || usesValues && !values.isEmpty {
                    keys[instruction.line] = CacheKeys.key(values + others)
                    (values, platform) = ([], nil)
                }
                if instruction.keyword == "ARG" { values += self.values(of: instruction) }
            }
            left.append(values)
        }
        return keys
    }

    /// Files that cannot be read count as changed.
    private func mountedFiles(of instruction: Dockerfile.Instruction) -> String? {
        guard instruction.keyword == "RUN", !instruction.contextPaths.isEmpty else { return nil }
        return context.fingerprint(of: instruction.contextPaths)
            ?? "\(UInt64.random(in: 0 ... .max))"
    }

    /// All that the values of an ARG depend on.
    private func values(of instruction: Dockerfile.Instruction) -> [String] {
        let globals = file.globals.flatMap(\.names)
        return [instruction.text]
            + instruction.names.flatMap { name in
                if let value = arguments.given[name] { return ["\(name)=\(value)"] }
                guard globals.contains(name) else { return [] }
                return arguments.expand("$" + name).map { [$0] }
                    ?? file.globals.map(\.text) + globals.map { arguments.given[$0] ?? "" }
            }
    }

    private static func key(_ values: [String]) -> String {
        String(SHA256.of(Array(values.joined(separator: "\0").utf8)).prefix(Limits.keyDigits))
    }
}

extension Dockerfile.Instruction {
    /// Those that an ARG declares.
    fileprivate var names: [String] { words.map(\.assignment.name) }
}
