package import Base
package import Daemon
package import Templates

/// Why a template resource cannot be rendered.
package struct TemplateResourceError: Error, Equatable, Sendable {
    package var message: String

    package init(message: String) { self.message = TerminalText.escape(message) }
}

/// One configuration file, like confd's template resource: a template, its keys and its target.
package struct TemplateResource: Equatable, Sendable {
    /// The path of the configuration file.
    package var file: String
    /// The template's path.
    package var template: String
    package var target: String
    /// "user", "user:group" or ":group"; nil keeps the current owner.
    package var owner: String?
    package var mode: UInt32?
    /// A command that validates the new file; `{{.src}}` is replaced by its path.
    package var check: String?
    /// A command to run after the file has been replaced.
    package var reload: String?
    package var timeout: Instant.Span
    /// Prepended to `keys` and `storeKeys`, and stripped from the names that the template sees.
    package var prefix = ""
    /// Paths in the v2 tree.
    package var keys: [String] = []
    /// Prefixes of v3 keys.
    package var storeKeys: [String] = []
    package var dialect = Template.Dialect.martlet
    /// Settings that are ignored, with file name and line number.
    package var warnings: [String] = []

    package static let configKeys: [ConfigFile.Key] = [
        .init("template"), .init("target"), .init("owner"), .init("mode"), .init("check"),
        .init("reload"), .init("timeout"), .init("prefix"), .init("keys", repeats: true),
        .init("store-keys", repeats: true),
    ]

    /// All errors in a configuration file, one per line, with file name and line number.
    package struct LoadErrors: Error, Equatable, Sendable {
        package let lines: [String]

        init(lines: [String]) { self.lines = lines.map { TerminalText.escape($0) } }
    }

    init(
        file: String, template: String, target: String, timeout: Instant.Span,
        dialect: Template.Dialect
    ) {
        (self.file, self.template, self.target) = (file, template, target)
        (self.timeout, self.dialect) = (timeout, dialect)
    }

    /// A file whose name ends in ".toml" is read as one of confd's.
    package init(loading path: String) throws(LoadErrors) {
        guard path.hasSuffix(".toml") else {
            try self.init(conf: path)
            return
        }
        do throws(TemplateResourceError) {
            try self.init(confd: path)
        } catch {
            throw LoadErrors(lines: [error.message])
        }
    }

    private init(conf path: String) throws(LoadErrors) {
        let config: ConfigFile
        do throws(ConfigFile.Faults) {
            config = try ConfigFile.load(path, keys: TemplateResource.configKeys)
        } catch {
            guard (try? TemplateResource(confd: path)) == nil else {
                throw LoadErrors(lines: ["\(path): this is a confd resource; name it NAME.toml"])
            }
            throw LoadErrors(lines: error.faults.map(\.description))
        }
        do throws(ConfigFile.Fault) {
            try self.init(config)
        } catch {
            throw LoadErrors(lines: [error.description])
        }
        if let complaint = validationError() { throw LoadErrors(lines: ["\(path): \(complaint)"]) }
    }

    private init(_ config: ConfigFile) throws(ConfigFile.Fault) {
        file = config.file
        let folder = String(
            config.file.prefix(upTo: config.file.lastIndex(of: "/") ?? config.file.startIndex))
        let source = config["template"]?.value ?? ""
        template =
            source.hasPrefix("/") || !config.file.contains("/") ? source : "\(folder)/\(source)"
        target =
            try config.value("target", wanted: "an absolute path") {
                $0.hasPrefix("/") && !$0.hasSuffix("/") ? $0 : nil
            } ?? ""
        owner = config["owner"]?.value
        mode = try config.value("mode", wanted: "an octal mode such as 0644") { text in
            UInt32(text, radix: 8).flatMap { $0 <= 0o7777 ? $0 : nil }
        }
        check = config["check"]?.value
        reload = config["reload"]?.value
        timeout =
            try config.value("timeout", wanted: "a duration such as 30s or 2m", Quantity.span)
            ?? Limits.command
        let prefix = config["prefix"]?.value ?? ""
        self.prefix = prefix
        var paths: [String] = []
        for entry in config.all("keys") {
            paths.append(
                try config.value(of: entry, wanted: "an absolute path") {
                    $0.hasPrefix("/") ? TemplateResource.clean(prefix + $0) : nil
                })
        }
        keys = paths
        storeKeys = config.all("store-keys").map { prefix + $0.value }
    }

    /// Normalizes a tree path.
    private static func clean(_ path: String) -> String {
        "/" + path.split(separator: "/").joined(separator: "/")
    }

    private func validationError() -> String? {
        if template.isEmpty || template.hasSuffix("/") {
            return "no template is set; add 'template = FILE'"
        }
        if target.isEmpty { return "no target is set; add 'target = /PATH'" }
        for path in keys {
            guard let other = storeKeys.first(where: { $0.hasPrefix(path) || path.hasPrefix($0) })
            else { continue }
            return
                "'keys' and 'store-keys' overlap in '\(other)', which makes key names in the "
                + "template ambiguous"
        }
        return nil
    }

    package func readTemplate() throws(TemplateResourceError) -> Template {
        let text: [UInt8]
        do {
            // Line ends and other bytes stay as they are, because they become the target's.
            let bytes = try SmallFile.read(template, limit: Templates.Limits.template)
            text = try TextFile.removingByteOrderMark(bytes)
        } catch {
            throw TemplateResourceError(
                message: "\(file): cannot read the template '\(template)': \(error)")
        }
        do throws(TemplateFault) {
            return try Template(text, file: template, dialect: dialect)
        } catch {
            throw TemplateResourceError(message: error.description)
        }
    }

    /// The check command for a new file at `path`. confd's is a template; nil if there is none.
    func checkCommand(for path: String) throws(TemplateResourceError) -> String? {
        guard let check, dialect == .confd else { return check?.replacing("{{.src}}", with: path) }
        do throws(TemplateFault) {
            let command = try Template(Array(check.utf8), file: "check_cmd", dialect: dialect)
            return try command.render(fields: ["src": path])
        } catch {
            throw TemplateResourceError(message: "\(file): \(error)")
        }
    }

    /// The name by which the template knows a key.
    func name(ofKey key: [UInt8]) -> [UInt8] {
        let name = key.starts(with: prefix.utf8) ? Array(key.dropFirst(prefix.utf8.count)) : key
        return dialect == .confd ? SlashPath.clean([UInt8(ascii: "/")] + name) : name
    }

    /// The target's current content; empty if it does not exist.
    package func current() throws(TemplateResourceError) -> [UInt8] {
        do {
            return try TargetFile.content(of: target) ?? []
        } catch {
            throw TemplateResourceError(message: error.message)
        }
    }

    /// The target path with symbolic links resolved.
    package var resolvedTarget: String {
        if let path = System.resolved(target) { return path }
        let slash = target.lastIndex(of: "/")!
        let folder = System.resolved(slash == target.startIndex ? "/" : String(target[..<slash]))
        return (folder.map { $0 == "/" ? "" : $0 } ?? String(target[..<slash])) + target[slash...]
    }
}
