import Base
import Raft
import Testing
import Wire

@testable import Store

@Suite struct RecorderTests {
    private func busy(_ settings: Store::Settings = .init()) -> TestMember {
        let node = TestMember(settings: settings)
        node.becomeLeader()
        for number in 0..<20 { node.put("k\(number)", "value \(number)") }
        node.finishAll()
        node.sendRequest(.watch, WatchRequest(key: [107], rangeEnd: [108]).encoded)
        node.advance(1_000)
        node.finishAll()
        return node
    }

    @Test func isReadBackAsItWas() throws {
        let node = busy()
        let recording = try Recording(node.store.recording)
        #expect(recording.isWhole && recording.lost == 0)
        #expect(recording.head.identity == node.store.identity)
        #expect(recording.head.settings == node.store.settings)
        #expect(recording.head.seed == 1 && recording.head.incarnation == 1 << 32)
        let puts = recording.events.compactMap { event -> [UInt8]? in
            guard case .request(_, _, 1, _, let body) = event.what else { return nil }
            return body
        }
        #expect(puts.count == 20)
        let fourth = puts[3]
        let put = try PutRequest(decoding: fourth.span)
        #expect(put.value == Array("value 3".utf8))
        #expect(recording.events.last?.at == node.now)
        guard case .turn(let fingerprint, let applied, _, let digest)? = recording.events.last?.what
        else {
            Issue.record("the last event is no turn")
            return
        }
        #expect(fingerprint == node.store.fingerprint)
        #expect(applied == node.store.appliedIndex.rawValue && digest == node.store.digest)
    }

    @Test func memoryIsBounded() throws {
        var settings = Store::Settings()
        settings.recordingBytes = 1 << 20
        let node = TestMember(settings: settings)
        node.becomeLeader()
        let value = [UInt8](repeating: 7, count: 100_000)
        for _ in 0..<40 {
            node.sendRequest(.put, PutRequest(key: [1], value: value).encoded)
            node.finishAll()
        }
        #expect(node.store.recorder.byteCount <= 1 << 20)
        let recording = try Recording(node.store.recording)
        #expect(!recording.isWhole && recording.lost > 0)
        #expect(recording.head.state.isEmpty && recording.events.count > 10)
    }

    @Test func atMost65536Events() throws {
        let node = TestMember()
        node.becomeLeader()
        for _ in 0..<70_000 { node.store.step(.tick, at: node.now) }
        #expect(node.store.recorder.count <= Limits.recordedEvents)
        #expect(node.store.recorder.count > Limits.recordedEvents * 9 / 10)
        let recording = try Recording(node.store.recording)
        #expect(recording.events.count == node.store.recorder.count)
        #expect(recording.lost + UInt64(recording.events.count) > 70_000)
    }

    @Test func canBeTurnedOff() throws {
        var settings = Store::Settings()
        settings.recordingBytes = 0
        let node = busy(settings)
        #expect(node.store.recorder.count == 0)
        let stream = node.sendRequest(.recording, RecordingRequest().encoded)
        #expect(try node.code(stream) == .invalidArgument)
    }

    @Test func secretsAreLeftOut() throws {
        let node = TestMember()
        node.becomeLeader()
        node.sendRequest(.authenticate, Array("a password".utf8))
        let bytes = node.store.recording
        let secrets = try Recording(bytes).events.filter {
            if case .secret(_, _, 96, 10) = $0.what { true } else { false }
        }
        #expect(secrets.count == 1)
        #expect(!String(decoding: bytes, as: UTF8.self).contains("a password"))
    }

    /// What a dying program writes is what the living one would have sent, at any time.
    @Test func aBlackBoxHoldsAllOfIt() throws {
        var settings = Store::Settings()
        settings.recordingBytes = 1 << 20
        let node = TestMember(settings: settings)
        let box = CrashDumpBuffers(capacity: node.store.recordedPieces)
        node.store.attach(box)
        func written() -> [UInt8] {
            var bytes = Recording.magic
            box.forEachBuffer { bytes += Recording.framed($0.array) }
            return bytes + Recording.end
        }
        #expect(written() == node.store.recording)
        node.becomeLeader()
        for number in 0..<60 {
            let value = [UInt8](repeating: UInt8(number), count: 40_000)
            node.sendRequest(.put, PutRequest(key: [UInt8(number)], value: value).encoded)
            node.finishAll()
            #expect(written() == node.store.recording)
        }
        #expect(!(try Recording(written()).isWhole))
        box.seal()
        let last = written()
        node.step(.tick)
        #expect(written() == last)
    }

    @Test func comesAsAStream() throws {
        let node = busy()
        let whole = node.store.recording
        node.open(2, streamCredit: 500)
        let stream = node.sendRequest(.recording, RecordingRequest().encoded, session: 2)
        #expect(node.types(stream).allSatisfy { $0 == .stream })
        node.credit(stream, 1 << 20, session: 2)
        #expect(node.types(stream).last == .response)
        let parts = try node.frames(stream).dropLast().flatMap { frame in
            let body = frame.body
            return try RecordingResponse(decoding: body.span).part
        }
        let end = try node.last(stream, as: RecordingResponse.self)
        #expect(end.bytes == UInt64(parts.count) && end.checksum == CRC32C.of(parts))
        // The request itself came later.
        #expect(parts.count > whole.count)
        #expect(try Recording(parts).isWhole)
    }

    @Test func notTooManyAtATime() throws {
        let node = busy()
        node.open(2, streamCredit: 0)
        let streams = (0..<3).map { _ in
            node.sendRequest(.recording, RecordingRequest().encoded, session: 2)
        }
        #expect(try node.code(streams[2]) == .overloaded)
        node.step(.cancelled(ClientConnectionID(rawValue: 2), stream: streams[0]))
        #expect(try node.code(streams[0]) == .cancelled)
        node.step(.closed(ClientConnectionID(rawValue: 2)))
        #expect(node.store.recordings.isEmpty && !node.store.wantsTurn)
    }
}

@Suite struct RecordingFileTests {
    private static func example() -> [UInt8] {
        let node = TestMember()
        node.becomeLeader()
        node.put("a", "1")
        node.finishAll()
        return node.store.recording
    }

    @Test func whatIsCutShortSaysSo() {
        let bytes = RecordingFileTests.example()
        for count in stride(from: 0, to: bytes.count, by: 7) {
            #expect(throws: Recording.Fault.self) { _ = try Recording(Array(bytes[..<count])) }
        }
        #expect(throws: Recording.Fault.notOne) { _ = try Recording(Array("not one at all".utf8)) }
    }

    @Test func everyFlippedBitIsFound() {
        var generator = SeededGenerator(seed: 9, name: "flip")
        let bytes = RecordingFileTests.example()
        for _ in 0..<300 {
            var other = bytes
            other[Int(generator.below(UInt64(bytes.count)))] ^= 1 << UInt8(generator.below(8))
            #expect(throws: Recording.Fault.self) { _ = try Recording(other) }
        }
    }

    /// Payloads that are nonsense under a right checksum are refused, or read as something: never a
    /// trap.
    @Test func payloadsFuzz() {
        var generator = SeededGenerator(seed: 12, name: "payload")
        var blocks: [[UInt8]] = []
        let bytes = RecordingFileTests.example()
        var at = 8
        while at < bytes.count {
            let length = Int(bytes.span.little(UInt32.self, at: at))
            blocks.append(Array(bytes[at + 8..<at + 8 + length]))
            at += 8 + length
        }
        for _ in 0..<3_000 {
            var changed = blocks
            let block = Int(generator.below(UInt64(blocks.count)))
            for _ in 0...generator.below(4) where !changed[block].isEmpty {
                let place = Int(generator.below(UInt64(changed[block].count)))
                switch generator.below(3) {
                case 0: changed[block][place] = UInt8(truncatingIfNeeded: generator.next())
                case 1: changed[block].remove(at: place)
                default: changed[block].insert(0xFF, at: place)
                }
            }
            let file = Recording.magic + changed.flatMap(Recording.framed)
            _ = try? Recording(file)
        }
    }
}
