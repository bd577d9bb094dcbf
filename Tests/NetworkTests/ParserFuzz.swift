import Base
import Glibc
import HostNetwork
import NetworkModel
import Testing
import UnitFiles

@Suite struct ParserFuzz {
    private static let pieces = [
        "0", "1", "01", "255", "256", "65535", "fd00", "10.0.0.0", "1.2.3", ".", ":", "::", "/",
        "/8", "-", " from ", " ", ",", "udp", "all", "}", "\n", "\t", "+", "１", "\u{301}",
    ]

    /// What is accepted goes into the commands of nft and wg, so the C library must agree with it.
    @Test func acceptedTextIsAnAddressOrAPortAndNothingElse() {
        var random = SeededGenerator(seed: 1, name: "network")
        var (buffer, accepted, facts) = ([UInt8](repeating: 0, count: 16), 0, HostFacts())
        for _ in 0..<10_000 {
            let text = (0...random.below(5)).map { _ in Self.pieces.randomElement(using: &random)! }
                .joined()
            #expect(
                (IPv4Address(text) != nil) == (inet_pton(AF_INET, text, &buffer) == 1), "\(text)")
            if AddressFamily(address: text) == .ipv6 {
                #expect(inet_pton(AF_INET6, text, &buffer) == 1, "\(text)")
            }
            #expect(AddressRange(clusterRange: text)?.subnetCount != 0)
            facts.read(netavark: "tcp dport \(text) dnat ip to \(text)")
            for opening in [text, "80 from " + text].compactMap({ try? FirewallOpening($0) }) {
                accepted += 1
                #expect((try? FirewallOpening(opening.description)) == opening)
                #expect(opening.sources.joined().utf8.allSatisfy("0123456789df.:/".utf8.contains))
            }
        }
        #expect(accepted > 100)
    }
}
