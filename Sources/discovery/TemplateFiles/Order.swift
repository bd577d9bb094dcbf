package import Base
package import Daemon
internal import Glibc
package import Templates

/// Why an order cannot be carried out, for people.
package struct OrderFault: Error, Equatable, Sendable {
    package var message: String

    package init(message: String) { self.message = message }
}

/// What one file of the configuration wants: which file, made of which template and keys.
package struct Order: Equatable, Sendable {
    /// The file that it stands in.
    package var file: String
    /// The template's path.
    package var template: String
    package var target: String
    /// "user", "user:group" or ":group"; nil leaves it as it is.
    package var owner: String?
    package var mode: UInt32?
    /// A command that says whether the new file is good; `{{.src}}` in it stands for its path.
    package var check: String?
    /// A command that tells somebody of the new file.
    package var reload: String?
    package var timeout: Instant.Span
    /// Comes before each of `keys` and `storeKeys`, and is not seen in the template.
    package var prefix: String
    /// Paths of the directory tree.
    package var keys: [String]
    /// How keys of the store begin.
    package var storeKeys: [String]

    package static let known: [ConfigFile.Key] = [
        .init("template"), .init("target"), .init("owner"), .init("mode"), .init("check"),
        .init("reload"), .init("timeout"), .init("prefix"), .init("keys", repeats: true),
        .init("store-keys", repeats: true),
    ]

    /// Everything that is wrong, a line each, with file and line.
    package struct Mistakes: Error, Equatable, Sendable {
        package var lines: [String]
    }

    package init(loading path: String) throws(Mistakes) {
        let config: ConfigFile
        do throws(ConfigFile.Faults) {
            config = try ConfigFile.load(path, keys: Order.known)
        } catch {
            throw Mistakes(lines: error.faults.map(\.description))
        }
        do throws(ConfigFile.Fault) {
            try self.init(config)
        } catch {
            throw Mistakes(lines: [error.description])
        }
        if let complaint = complaint() { throw Mistakes(lines: ["\(path): \(complaint)"]) }
    }

    private init(_ config: ConfigFile) throws(ConfigFile.Fault) {
        file = config.file
        let folder = String(
            config.file.prefix(upTo: config.file.lastIndex(of: "/") ?? config.file.startIndex))
        let source = config["template"]?.value ?? ""
        template =
            source.hasPrefix("/") || !config.file.contains("/") ? source : "\(folder)/\(source)"
        target =
            try config.value("target", wanted: "a path that begins with '/'") {
                $0.hasPrefix("/") && !$0.hasSuffix("/") ? $0 : nil
            } ?? ""
        owner = config["owner"]?.value
        mode = try config.value("mode", wanted: "octal digits, as in 0644") { text in
            UInt32(text, radix: 8).flatMap { $0 <= 0o7777 ? $0 : nil }
        }
        check = config["check"]?.value
        reload = config["reload"]?.value
        timeout =
            try config.value("timeout", wanted: "a time, as in 30s or 2m", Quantity.span)
            ?? Limits.command
        let prefix = config["prefix"]?.value ?? ""
        self.prefix = prefix
        var paths: [String] = []
        for entry in config.all("keys") {
            paths.append(
                try config.value(of: entry, wanted: "a path that begins with '/'") {
                    $0.hasPrefix("/") ? Order.clean(prefix + $0) : nil
                })
        }
        keys = paths
        storeKeys = config.all("store-keys").map { prefix + $0.value }
    }

    /// The one spelling that the tree knows.
    private static func clean(_ path: String) -> String {
        "/" + path.split(separator: "/").joined(separator: "/")
    }

    private func complaint() -> String? {
        if template.isEmpty || template.hasSuffix("/") {
            return "it does not say which template; write 'template = FILE'"
        }
        if target.isEmpty { return "it does not say which file to make; write 'target = /…'" }
        for path in keys {
            guard let other = storeKeys.first(where: { $0.hasPrefix(path) || path.hasPrefix($0) })
            else { continue }
            return
                "'keys' and 'store-keys' overlap in '\(other)': a template could not tell which is "
                + "meant"
        }
        return nil
    }

    package func readTemplate() throws(OrderFault) -> Template {
        let text: [UInt8]
        do throws(SmallFile.Fault) {
            text = try SmallFile.read(template, limit: Templates.Limits.template)
        } catch {
            throw OrderFault(message: "\(file): cannot read the template '\(template)': \(error)")
        }
        do throws(TemplateFault) {
            return try Template(text, file: template)
        } catch {
            throw OrderFault(message: error.description)
        }
    }

    /// What lies at the target now; empty when nothing does.
    package func current() throws(OrderFault) -> [UInt8] {
        do throws(Placement.Fault) {
            return try Placement.content(of: target) ?? []
        } catch {
            throw OrderFault(message: error.message)
        }
    }

    // MARK: The folder

    /// All orders of a folder, in order of their names, and what is wrong with the others. Of two for
    /// one target the first counts.
    package static func all(in folder: String) -> (orders: [Order], mistakes: [String]) {
        var orders: [Order] = []
        var mistakes: [String] = []
        let names = files(in: folder)
        guard let names else {
            return ([], ["cannot read the folder '\(folder)': \(System.reason())"])
        }
        if names.count > Limits.orders {
            mistakes.append("'\(folder)' has over \(Limits.orders) files; the rest is left out")
        }
        for name in names.prefix(Limits.orders) {
            do throws(Mistakes) {
                let order = try Order(loading: "\(folder)/\(name)")
                if let first = orders.first(where: { $0.place == order.place }) {
                    mistakes.append(
                        "\(order.file): '\(order.target)' is made by '\(first.file)' already; this one "
                            + "is left out")
                } else {
                    orders.append(order)
                }
            } catch {
                mistakes += error.lines
            }
        }
        return (orders, mistakes)
    }

    /// The target without links on the way to it.
    package var place: String {
        if let path = System.resolved(target) { return path }
        let slash = target.lastIndex(of: "/")!
        let folder = System.resolved(slash == target.startIndex ? "/" : String(target[..<slash]))
        return (folder.map { $0 == "/" ? "" : $0 } ?? String(target[..<slash])) + target[slash...]
    }

    private static func files(in folder: String) -> [String]? {
        try? SmallFile.names(in: folder).filter { $0.hasSuffix(".conf") }
    }
}
