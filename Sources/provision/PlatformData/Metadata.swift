package import Base
package import CloudConfig

/// What a platform says about a machine. It holds no secret.
package struct Metadata: Equatable, Sendable {
    package private(set) var hostName: String?
    package private(set) var sshKeys: [String] = []
    package private(set) var addresses: [Variables.Name: String] = [:]
    /// False if a part of it was malformed or did not answer.
    var isComplete = true

    /// Values that are not valid are left out.
    package init(hostName: String?, sshKeys: [String], addresses: [Variables.Name: String?] = [:]) {
        self.hostName = hostName.map { Names.short($0) }.flatMap { Names.isHostName($0) ? $0 : nil }
        self.sshKeys = Array(Metadata.lines(of: sshKeys).filter(Names.isSSHKey).prefix(Limits.keys))
        self.addresses = addresses.compactMapValues { $0 }.filter { Names.isAddress($0.value) }
    }

    package static func lines(of keys: [String]) -> [String] {
        keys.flatMap { $0.split(whereSeparator: \.isNewline) }
            .filter { !$0.hasPrefix("#") && !$0.allSatisfy(\.isWhitespace) }.map(String.init)
    }

    /// A fault of the platform must not take away the keys and addresses of an earlier boot.
    package func replacing(_ stored: Metadata?) -> Metadata {
        isComplete ? self : filled(from: stored)
    }

    func filled(from other: Metadata?) -> Metadata {
        guard let other else { return self }
        var result = self
        result.hostName = hostName ?? other.hostName
        result.sshKeys = sshKeys.isEmpty ? other.sshKeys : sshKeys
        result.addresses.merge(other.addresses) { own, _ in own }
        return result
    }

    package var json: JSON {
        let known = Variables.Name.allCases.compactMap { name in
            addresses[name].map { JSON.Member(name.rawValue, .string($0)) }
        }
        return .object(
            [
                .init("version", .integer(1)),
                .init("hostname", hostName.map(JSON.string) ?? .null),
                .init("ssh_keys", .array(sshKeys.map(JSON.string))),
            ] + known)
    }

    package init(_ json: JSON) {
        self.init(
            hostName: json["hostname"]?.text,
            sshKeys: json["ssh_keys"]?.items?.compactMap(\.text) ?? [],
            addresses: Dictionary(
                uniqueKeysWithValues: Variables.Name.allCases.map { ($0, json[$0.rawValue]?.text) })
        )
    }
}
