package import ArgumentParser
internal import Base
internal import Client
package import CommandBase
internal import EventLoop
internal import Wire

package struct ExportVerb: Verb {
    package static let examples = [
        Example("Export all keys to a file", "martlet store export --all --file backup.jsonl"),
        Example(
            "Export a prefix at an earlier revision",
            "martlet store export packages/ --prefix --revision 1000"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "export", "Export keys as JSON Lines at a single revision.",
            more: """
                The output can be read by 'martlet store import'. With --file, the file gets its \
                final name only when it is complete. Leases and revisions are not exported.
                """)
    }

    @OptionGroup package var selection: KeySelectionOptions
    @OptionGroup package var notation: EncodingOptions
    @Option(help: ArgumentHelp("Write to this file. Default: standard output.", valueName: "path"))
    package var file: String?
    @Option(
        help: ArgumentHelp(
            "Export the keys at this revision. Default: the latest.", valueName: "revision"))
    package var revision: Int64?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let interval = try selection.interval(notation)
        var request = RangeRequest(
            key: interval.key, rangeEnd: interval.end, revision: try positiveRevision(revision))
        let total = try count(&request, interval, session)
        let sink = try ExportSink(session, path: file)
        let progress = ProgressReporter(session, "export") {
            (Int64(sink.count), total, sink.count)
        }
        defer { progress.end() }
        do throws(CommandError) {
            let end = try scan(request, interval, sink, session)
            try sink.finish()
            let at = request.revision > 0 ? request.revision : end.header?.revision ?? 0
            session.note("exported \(Formatting.count(sink.count, "key")) at revision \(at)")
        } catch {
            sink.abandon()
            throw error
        }
    }

    /// How many there will be, for the bar, and at which revision; only when somebody looks.
    private func count(
        _ request: inout RangeRequest, _ interval: KeyInterval, _ session: CommandContext
    ) throws(CommandError) -> Int64? {
        guard session.terminal.err.isTerminal else { return nil }
        var question = request
        question.countOnly = true
        let answer: RangeResponse = try session.call("count \(interval.description)") {
            $0.range(question, session.retryPolicy, then: $1)
        }
        if request.revision == 0 { request.revision = answer.header?.revision ?? 0 }
        return answer.count
    }

    private func scan(
        _ request: RangeRequest, _ interval: KeyInterval, _ sink: ExportSink,
        _ session: CommandContext
    ) throws(CommandError) -> RangeResponse {
        let end: RangeResponse = try session.call("export \(interval.description)") {
            client, then in
            client.scan(request, session.retryPolicy, onPart: sink.add, then: then)
        }
        guard end.count == Int64(sink.count) else {
            throw .failed(
                "the export is incomplete: expected \(Formatting.count(end.count, "key")), "
                    + "received \(Formatting.count(sink.count))"
            )
        }
        return end
    }
}

/// Where exported lines go.
final class ExportSink {
    private let session: CommandContext
    private let path: String?
    private var descriptor: Int32?
    private var kept: [UInt8] = []
    private var broken: String?
    private(set) var count = 0

    init(_ session: CommandContext, path: String?) throws(CommandError) {
        self.session = session
        self.path = path
        if let path { descriptor = try Descriptor.create(path + ".partial") }
    }

    func add(_ part: RangeResponse) {
        for pair in part.kvs {
            let line = Rendering.object([
                Rendering.bytes("key", pair.key), Rendering.bytes("value", pair.value),
            ])
            line.write(into: &kept)
            kept.append(0x0A)
            count += 1
        }
        write()
    }

    private func write() {
        defer { kept.removeAll(keepingCapacity: true) }
        guard let descriptor else { return session.terminal.print(json: kept) }
        if broken == nil { broken = Descriptor.write(kept, to: descriptor) }
    }

    func finish() throws(CommandError) {
        guard let descriptor, let path else { return try session.finish() }
        if let broken { throw .failed("cannot write '\(path)': \(broken)") }
        try Descriptor.finish(descriptor, path + ".partial", as: path)
        self.descriptor = nil
    }

    /// What was written so far is not whole, and goes.
    func abandon() {
        guard let descriptor, let path else { return }
        Descriptor.close(descriptor)
        Descriptor.remove(path + ".partial")
    }
}
