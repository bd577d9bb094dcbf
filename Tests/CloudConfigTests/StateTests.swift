import Base
import CloudConfig
import Testing

@Suite struct StateTests {
    @Test func formatOneIsReadAndWritten() throws {
        let bytes = try sample("Fixtures/state-1.json")
        let state = try ProvisionState(parsing: bytes)
        #expect(state.result == .failed && state.isBootPending)
        #expect(state.diagnostics.map(\.line) == [2, 0])
        #expect(state.variables == ["COREOS_PRIVATE_IPV4": "10.0.0.1"])
        #expect(Array((state.json.line + "\n").utf8) == bytes)
    }

    @Test func otherFormatsAreRefused() {
        #expect(throws: ProvisionState.Failure.newerFormat(2)) {
            try ProvisionState(parsing: Array(#"{"version":2}"#.utf8))
        }
        #expect(throws: ProvisionState.Failure.damaged) {
            try ProvisionState(parsing: Array(#"{"version":1,"sou"#.utf8))
        }
    }
}
