import CloudConfig
import Testing

@Suite struct ProxyTests {
    @Test func aWrongPortIsReportedOnce() {
        let reading = read("martlet: {proxy: {http: 'http://u:p@proxy:31x'}}")
        #expect(reading.lines == ["line 2: error: 'http' must be an http or https URL"])
    }

    @Test(arguments: [("Pw0#", "Pw0%23"), ("Pw0/?@%", "Pw0%2F%3F%40%25"), ("Pw0%23$", "Pw0%23$")])
    func aPasswordGetsItsEscapes(written: String, used: String) throws {
        let url = "'http://ops:\(written)@192.0.2.1:3128'"
        let reading = read("martlet: {proxy: {https: \(url)}, update: {proxy: \(url)}}")
        #expect(reading.lines.count == (written == used ? 0 : 2))
        #expect(reading.lines.allSatisfy { $0.contains("%23") && !$0.contains("Pw0") })
        for path in [Paths.proxy, "/etc/martlet/update.conf"] {
            let file = try #require(try plan(reading)[path])
            #expect(file.hasPrefix("600 ") && file.contains("http://ops:\(used)@192.0.2.1:3128\n"))
        }
    }

    @Test func theClustersNamesAndTheMetadataServiceAreExceptions() throws {
        let reading = read(
            "martlet: {proxy: {http: 'http://a', no_proxy: '*.lan'}, discovery: {dns-domain: site}}"
        )
        let words = try #require(try plan(reading)[Paths.proxy]).split { "=,\n".contains($0) }
        #expect(Set(words).isSuperset(of: [".lan", ".martlet", ".site", "169.254.169.254"]))
    }

    @Test(arguments: ["docker.service", "update-engine.service"])
    func aProxyInADropInWarns(unit: String) {
        let content = #""[Service]\nEnvironment=A=b 'ALL_PROXY=http://u:Pw0@a'""#
        let reading = read(
            "coreos: {units: [{name: \(unit), drop-ins: [{name: a.conf, content: \(content)}]}]}")
        let advice = "has no effect; use 'martlet.proxy'"
        #expect(
            reading.lines == ["line 2: warning: 'ALL_PROXY' in a drop-in of '\(unit)' \(advice)"])
    }
}
