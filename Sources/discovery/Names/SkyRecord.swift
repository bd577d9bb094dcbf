internal import Base

/// The JSON value of one of SkyDNS's keys.
package struct SkyRecord: Hashable, Sendable {
    package var host = ""
    var port: UInt16 = 0
    var priority: UInt16 = 10
    var weight = 100
    var text = ""
    var isMail = false
    var timeToLive: UInt32 = 3600
    /// Labels to remove from the front of an SRV or MX target.
    var targetStrip = 0
    var group = ""
    /// Why all or part of the value is ignored.
    package private(set) var problem: String?

    /// Nil unless `json` is an object.
    /// - Parameter expiresIn: the TTL of the key in seconds, which limits that of the record.
    package init?(_ json: [UInt8], expiresIn: Int64? = nil) {
        guard case .object(let members)? = try? JSON(parsing: json) else { return nil }
        var ttl: Int64?
        // Go matches field names in any case, and the last one wins.
        for member in members where member.value != .null {
            if case .integer(let seconds) = member.value, member.name.lowercased() == "ttl" {
                ttl = seconds == 0 ? nil : seconds
            } else if !set(member.name.lowercased(), member.value) {
                problem = "'\(member.name)' has the wrong type, and is ignored"
            }
        }
        if let least = [ttl, expiresIn].compactMap({ $0 }).min() {
            timeToLive = UInt32(clamping: Int32(clamping: least))
        }
        if host.isEmpty, text.isEmpty { problem = problem ?? "it has neither 'host' nor 'text'" }
    }

    /// False if the field is known and the value has another type. Zero selects the default.
    private mutating func set(_ name: String, _ value: JSON) -> Bool {
        switch (name, value) {
        case ("host", .string(let string)): host = string
        case ("text", .string(let string)): text = string
        case ("group", .string(let string)): group = string
        case ("mail", .bool(let flag)): isMail = flag
        case ("port", .integer(let number)): port = UInt16(clamping: number)
        case ("priority", .integer(let number)):
            priority = number == 0 ? 10 : .init(clamping: number)
        case ("weight", .integer(let number)):
            weight = number == 0 ? 100 : max(1, Int(UInt16(clamping: number)))
        case ("targetstrip", .integer(let number)): targetStrip = max(0, Int(number))
        default:
            return ![
                "host", "text", "group", "mail", "port", "priority", "weight", "targetstrip", "ttl",
            ]
            .contains(name)
        }
        return true
    }
}
