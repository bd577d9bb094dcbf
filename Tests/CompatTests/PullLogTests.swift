import Compat
import Containers
import Testing

struct PullLogTests {
    private func line(_ host: String, _ seconds: Int) -> String {
        #"time="2025-01-01T00:00:00Z" level=debug msg="Too many requests to "#
            + "https://\(host)/v2/a/manifests/1: sleeping for \(seconds).000000 seconds before next "
            + #"attempt""#
    }

    @Test(arguments: [
        ("nginx", "registry-1.docker.io", 8, true), ("nginx", "registry-1.docker.io", 4, false),
        ("nginx", "mirror.example.org", 60, false), ("a.test:5000/a", "a.test:5000", 60, true),
    ])
    func onlyALongWaitForTheOwnRegistryEndsAPull(
        image: String, host: String, seconds: Int, ends: Bool
    ) {
        let failure = PullLog.rateLimit(in: line(host, seconds), pulling: image)
        let cause = failure.flatMap { ContainerFailure.cause(in: "Error: " + $0.message) }
        #expect((cause?.contains("credentials or a mirror") == true) == ends)
    }

    @Test func debugLinesAreHidden() {
        #expect(!PullLog.isShown(line("a.test", 2)))
        #expect(PullLog.isShown("Error: manifest unknown"))
        #expect(PullLog.isShown(#"time="2025-01-01T00:00:00Z" level=warning msg="retrying""#))
    }
}
