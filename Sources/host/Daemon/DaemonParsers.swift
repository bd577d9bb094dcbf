/// The code with which each daemon reads its config file, for checking a file on any machine.
package struct DaemonParsers {
    /// Returns what would keep the daemon from starting with this text. Line 0 is the whole file.
    package typealias Parser = ([UInt8]) -> [ConfigFile.Fault]

    package let store: Parser
    package let scheduler: Parser
    package let discovery: Parser
    package let update: Parser

    package init(
        store: @escaping Parser, scheduler: @escaping Parser, discovery: @escaping Parser,
        update: @escaping Parser
    ) {
        self.store = store
        self.scheduler = scheduler
        self.discovery = discovery
        self.update = update
    }
}
