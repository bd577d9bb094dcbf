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
        #expect(SocketTable.clients(of: [8080], in: table) == clients)
    }
}
