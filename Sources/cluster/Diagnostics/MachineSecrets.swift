internal import Base
internal import Daemon
internal import Glibc
internal import UnitFiles
internal import Wire

/// Where a machine keeps the files that a support bundle draws on.
package struct MachinePaths: Sendable {
    package var config = "/etc/martlet"
    package var provisioning = "/var/lib/martlet/provision"
    package var assignments = "/var/lib/martlet/scheduler"
    package var unitSecrets = "/run/systemd/martlet/secrets"

    package init() {}

    /// The daemons' config files, relative to `config`.
    var configFiles: [String] {
        ["", "store/"].flatMap { folder in
            MachinePaths.names(in: "\(config)/\(folder)").filter { $0.hasSuffix(".conf") }
                .map { folder + $0 }
        }
    }

    static func names(in folder: String) -> [String] { (try? SmallFile.names(in: folder)) ?? [] }

    /// Empty for what cannot be read. A pipe or a device is not opened, because that could block.
    static func bytes(at path: String) -> [UInt8] {
        var status = stat()
        guard unsafe stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return [] }
        return (try? SmallFile.read(path, limit: Limits.fileBytes)) ?? []
    }

    static func text(at path: String) -> String { String(decoding: bytes(at: path), as: UTF8.self) }
}

extension Redactor {
    /// Knows the secrets in a machine's cloud-configs, config files and units.
    init(secretsIn paths: MachinePaths) {
        self.init()
        let generations = MachinePaths.names(in: paths.provisioning + "/generations")
        for name in ["applied-config", "boot-config", "user-data"]
            + generations.map({ "generations/\($0)" })
        {
            learn(cloudConfig: MachinePaths.bytes(at: "\(paths.provisioning)/\(name)"))
        }
        for name in paths.configFiles {
            learn(configFile: MachinePaths.text(at: "\(paths.config)/\(name)"))
        }
        for unit in MachinePaths.names(in: paths.assignments) {
            let saved = MachinePaths.bytes(at: "\(paths.assignments)/\(unit)")
            guard let text = try? Assignment(decoding: saved.span).text else { continue }
            learn(unitFile: text)
            learnEnvironmentFiles(of: unit, text)
        }
        for unit in MachinePaths.names(in: paths.unitSecrets) {
            for name in MachinePaths.names(in: "\(paths.unitSecrets)/\(unit)") {
                learn(document: MachinePaths.bytes(at: "\(paths.unitSecrets)/\(unit)/\(name)"))
            }
        }
    }

    private mutating func learnEnvironmentFiles(of unit: String, _ text: String) {
        let instance = unit.drop { $0 != "@" }.dropFirst().reversed().drop { $0 != "." }.dropFirst()
        for setting in UnitFile(text).settings where setting.key == "EnvironmentFile" {
            let path = setting.value.trimmingPrefix("-").replacing("%i", with: instance.reversed())
            learn(environmentFile: MachinePaths.text(at: String(path)))
        }
    }
}
