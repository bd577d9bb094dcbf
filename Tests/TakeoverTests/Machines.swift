import Takeover

let kit = Kit(
    """
    @release 1
    @kernel cloud
    @digest d1
    @size 100000
    @memory 700000
    @arguments quiet
    @driver virtio_net
    @driver virtio_blk
    @driver virtio_pci
    """)!

func card(_ name: String, _ addresses: String..., dynamic: Bool = false, more: String = "")
    -> String
{
    let items = addresses.map { text in
        let parts = text.split(separator: "/")
        return """
            {"family":"\(text.contains(":") ? "inet6" : "inet")","local":"\(parts[0])",\
            "prefixlen":\(parts[1]),"scope":"global"\(dynamic ? #","dynamic":true"# : "")}
            """
    }
    return """
        {"ifname":"\(name)","link_type":"ether","mtu":1500,"address":"52:54:00:00:00:0\(name.last!)",\
        \(more)"addr_info":[\(items.joined(separator: ","))]}
        """
}

func disks(_ list: (name: String, id: String)...) -> String {
    let items = list.map {
        #"{"kname":"\#($0.name)","type":"disk","size":42949672960,"ro":false,"rm":false,"ptuuid":"\#($0.id)"}"#
    }
    return #"{"blockdevices": [\#(items.joined(separator: ","))]}"#
}

/// The script's output for a rented Debian machine. A nil value leaves the fact out.
func output(_ changes: [String: String?] = [:]) -> String {
    let usual: [String: String?] = [
        "system": "debian", "system-name": "Debian 13", "boot": "b1", "host-name": "alder",
        "systemd": "running", "connection": "198.51.100.1 50000 203.0.113.1 22",
        "architecture": "x86_64", "keys": "1", "links": "[\(card("eth0", "203.0.113.1/24"))]",
        "routes4": #"[{"dst":"default","gateway":"203.0.113.254","dev":"eth0"}]"#,
        "memory": "2000000", "available-memory": "1500000", "free-space": " 9000000", "grub": "",
        "disks": disks(("sda", "aa-11")), "system-device": "sda1 part\nsda  disk",
        "driver": "eth0 virtio_net\nsda virtio-pci", "end": "",
    ]
    let lines = usual.merging(changes) { $1 }.sorted { $0.key < $1.key }.flatMap { name, value in
        value?.split(separator: "\n", omittingEmptySubsequences: false).map { "@\(name) \($0)" }
            ?? []
    }
    return (["Welcome to your server!"] + lines).joined(separator: "\n")
}

func report(_ changes: [String: String?] = [:]) -> HostReport { HostReport(output(changes))! }

func refusal(_ decide: () throws -> Any) -> String {
    do {
        _ = try decide()
        return ""
    } catch {
        return (error as? Refusal)?.reasons.joined(separator: "\n") ?? "\(error)"
    }
}
