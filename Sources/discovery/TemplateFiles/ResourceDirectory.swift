internal import Base
internal import Daemon

/// The valid resources of a directory, in name order: its .conf and .toml files, and the .toml
/// files at any depth below its conf.d. If two have the same target, the first is used.
package struct ResourceDirectory {
    package private(set) var resources: [TemplateResource] = []
    /// Why files are left out, and what is ignored in the others.
    package private(set) var warnings: [String] = []
    private var fileByTarget: [String: String] = [:]

    package init(_ directory: String) {
        var files = paths(in: directory).filter {
            $0.hasSuffix(".conf")
                || $0.hasSuffix(".toml") && !$0.hasSuffix("/" + TemplateResource.confdSettingsName)
        }
        if System.exists("\(directory)/conf.d") { addConfdFiles("\(directory)/conf.d", to: &files) }
        if files.count > Limits.resources {
            warnings.append(
                "'\(directory)' has more than \(Limits.resources) files; ignoring the rest")
        }
        for file in files.prefix(Limits.resources) { load(file) }
        warnings = warnings.map { TerminalText.escape($0) }
    }

    private mutating func paths(in directory: String) -> [String] {
        do throws(SmallFile.Fault) {
            return try SmallFile.names(in: directory).map { "\(directory)/\($0)" }
        } catch {
            warnings.append("cannot read the directory '\(directory)': \(error)")
            return []
        }
    }

    private mutating func addConfdFiles(_ directory: String, to files: inout [String]) {
        for path in paths(in: directory) {
            if System.isDirectory(path) {
                addConfdFiles(path, to: &files)
            } else if path.hasSuffix(".toml") {
                files.append(path)
            }
        }
    }

    private mutating func load(_ file: String) {
        do throws(TemplateResource.LoadErrors) {
            let resource = try TemplateResource(loading: file)
            if let first = fileByTarget[resource.resolvedTarget] {
                return warnings.append(
                    "\(file): '\(resource.target)' is already the target of '\(first)'; "
                        + "ignoring this file")
            }
            fileByTarget[resource.resolvedTarget] = file
            resources.append(resource)
            warnings += resource.warnings
        } catch {
            warnings += error.lines
        }
    }
}
