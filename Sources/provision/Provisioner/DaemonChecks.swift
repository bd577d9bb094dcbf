internal import CloudConfig
package import Daemon
package import Join

/// Gives each daemon's parser the config file that it would get, and finds the cloud-config's lines.
extension DaemonParsers {
    func errors(in config: CloudConfig) -> [Diagnostic] {
        ConfiguredDaemon.allCases.flatMap { errors(of: $0, in: config) }
            + (config.cluster.map(storeErrors) ?? [])
    }

    /// What would keep a member's store from starting. `index` is nil if the message names no option.
    package func errors(in options: [StoreOption]) -> [(index: Int?, message: String)] {
        let file = StoreConfig(.founder, address: "192.0.2.1")
            .file(pki: "/pki", seed: "example", options: options)
        let firstOption = file.split(separator: "\n").count - options.count + 1
        return store(Array(file.utf8)).map {
            (
                $0.line < firstOption ? nil : $0.line - firstOption,
                "martlet-store would not start: \($0.message)"
            )
        }
    }

    private func storeErrors(_ cluster: CloudConfig.Cluster) -> [Diagnostic] {
        guard cluster.role == .member, let first = cluster.storeOptionLines.min(),
            let options = try? StoreOption.list(cluster.storeOptions)
        else { return [] }
        return errors(in: options).map { index, message in
            Diagnostic(.error, line: index.map { cluster.storeOptionLines[$0] } ?? first, message)
        }
    }

    private func errors(of daemon: ConfiguredDaemon, in config: CloudConfig) -> [Diagnostic] {
        guard let file = config.files.last(where: { $0.path == daemon.configPath && !$0.appends })
        else { return [] }
        let parse =
            switch daemon {
            case .scheduler: scheduler
            case .discovery: discovery
            case .update: update
            }
        return parse(file.content).map { fault in
            let (line, reason) = file.locate(fault)
            return Diagnostic(.error, line: line, "martlet-\(daemon) would not start: \(reason)")
        }
    }
}

extension CloudConfig.File {
    /// A file of `write_files` may be encoded, so the reason names the line within it.
    fileprivate func locate(_ fault: ConfigFile.Fault) -> (line: Int, reason: String) {
        let index = fault.line - 1
        guard index >= 0 else { return (line, fault.message) }
        guard index < contentLines.count else {
            return (line, "\(path):\(fault.line): \(fault.message)")
        }
        // Only a list can repeat a key, and the fault would name a line of the generated file.
        if let key = fault.repeatedKey {
            return (contentLines[index], "'\(key)' takes one value, not a list")
        }
        let keys = content.split(separator: 0x0A).map { $0.prefix { $0 != 0x20 } }
        let isInBrackets = [index - 1, index + 1].contains {
            contentLines.indices.contains($0) && contentLines[$0] == contentLines[index]
                && keys[$0] == keys[index]
        }
        let hint = isInBrackets ? "; in [brackets], quote a value that has a comma" : ""
        return (contentLines[index], fault.message + hint)
    }
}
