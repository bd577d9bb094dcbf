import Compat
import Testing

@Suite struct SocketTableTests {
    @Test(arguments: [
        ("0201D20A:1F90 0002D20A:A1B2 01", 1), ("00000000:1F90 00000000:0000 0A", 0),
        ("0100007F:1F90 0100007F:A1B2 01", 0), ("0201D20A:1F90 0002D20A:A1B2 06", 0),
        ("0201D20A:A1B2 0002D20A:1F90 01", 0),
        ("0000000000000000FFFF00000201D20A:1F90 0000000000000000FFFF00000002D20A:A1B2 01", 1),
    ])
    func onlyConnectedClientsFromElsewhereCount(socket: String, clients: Int) {
        let table = """
              sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid
               0: \(socket) 00000000:00000000 00:00000000 00000000     0

            """
        #expect(SocketTable(table).clients(of: [8080]) == clients)
    }

    @Test func aPortMustListenBeyondTheLoopback() {
        let table = SocketTable(
            "0: 00000000:0050 00000000:0000 0A\n1: 0100007F:0051 00000000:0000 0A\n")
        #expect(table.obstacle(at: 80) == nil)
        #expect(table.obstacle(at: 81)?.contains("only on the loopback") == true)
        #expect(table.obstacle(at: 82)?.hasPrefix("nothing listens") == true)
    }
}
