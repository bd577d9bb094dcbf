internal import ArgumentParser
package import EventLoop

/// A daemon whose `/health` must answer 200 before a boot is confirmed.
package struct HealthCheck: ExpressibleByArgument {
    package var name: String
    package var address: Address

    package init?(argument: String) {
        let words = argument.split(separator: "=", maxSplits: 1).map(String.init)
        guard words.count == 2, let address = try? Address(words[1]), case .host = address else {
            return nil
        }
        name = words[0]
        self.address = address
    }
}
