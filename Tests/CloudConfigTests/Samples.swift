import CloudConfig
import Foundation
import Testing

/// The bytes of a file beside the tests.
func sample(_ path: String) throws -> [UInt8] {
    let folder = URL(filePath: #filePath).deletingLastPathComponent()
    return Array(try Data(contentsOf: folder.appending(path: path)))
}

let sampleKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKeTe2S4yqWPA3IbtrrPXHjLI1/r4OcLG4TNmVQUYaCO"

let addresses = Variables(
    addresses: [],
    environment: ["COREOS_PRIVATE_IPV4": "192.0.2.10", "COREOS_PUBLIC_IPV4": "192.0.2.20"])

/// `body` starts in line 2.
func read(_ body: String) -> Reading {
    Reading(Array("#cloud-config\n\(body)\n".utf8), variables: addresses)
}

func read(case name: String) throws -> Reading {
    Reading(try sample("Cases/\(name).yaml"), variables: addresses)
}

func machine(_ change: (inout MachineFacts) -> Void = { _ in }) -> MachineFacts {
    var facts = MachineFacts()
    facts.hostName = "n1"
    facts.machineID = "0123456789abcdef0123456789abcdef"
    facts.accounts = Accounts(
        passwd: "core:x:500:501::/home/core:/bin/bash\n", group: "core:x:501:\nsudo:x:27:core\n")
    change(&facts)
    return facts
}

func plan(
    _ reading: Reading, for facts: MachineFacts = machine(), naming: Plan.Naming = .leave
) throws -> Plan {
    Plan(try #require(reading.config, "\(reading.diagnostics)"), for: facts, naming: naming)
}

extension Plan {
    /// `MODE UID:GID CONTENT` of a file, or the kind of another entry.
    subscript(path: String) -> String? {
        guard let entry = entries.first(where: { $0.path == path }) else { return nil }
        let owner = "\(entry.owner.user):\(entry.owner.group)"
        return switch entry.content {
        case .file(let bytes, let mode):
            "\(String(mode, radix: 8)) \(owner) \(String(decoding: bytes, as: UTF8.self))"
        case .directory(let mode): "\(String(mode, radix: 8)) \(owner)"
        case .link(let target): "link to \(target)"
        case .absent: "absent"
        case .mask: "mask"
        case .noMask: "no mask"
        }
    }
}

extension Reading {
    var lines: [String] { diagnostics.map(\.description) }
}
