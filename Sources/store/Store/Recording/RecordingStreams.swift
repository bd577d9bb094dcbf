package import Base
internal import MVCC
internal import Wire

/// A recording on its way to whoever asked: the pieces as they were then, and the place.
struct SentRecording {
    let connection: ClientConnectionID
    let stream: UInt32
    let method: UInt32
    let pieces: [[UInt8]]
    var piece = 0
    var offset = 0
    var sent: UInt64 = 0
    var checksum: UInt32 = 0

    /// The next bytes, at most so many; none at the end.
    mutating func next(_ limit: Int) -> [UInt8] {
        precondition(limit > 0, "a part has room")
        while piece < pieces.count, offset == pieces[piece].count {
            piece += 1
            offset = 0
        }
        guard piece < pieces.count else { return [] }
        precondition(offset < pieces[piece].count, "there is something left of the piece")
        let end = min(pieces[piece].count, offset + limit)
        defer { offset = end }
        let part = Array(pieces[piece][offset..<end])
        sent += UInt64(part.count)
        precondition(part.count <= limit, "a part has its bound")
        checksum = CRC32C.of(part, seed: checksum)
        return part
    }
}

extension Store {
    /// Everything the flight recorder holds, as a file; see `Recording`.
    package var recording: [UInt8] { recorder.pieces.flatMap { $0 } }

    /// Shows the recorder's memory to whoever writes it down when the program dies: `Recording.magic`,
    /// each piece in its frame, and `Recording.end` make a recording.
    package mutating func attach(_ box: CrashDumpBuffers) { recorder.attach(box) }

    /// For how many pieces a black box must have room.
    package var recordedPieces: Int {
        let blocks = settings.recordingBytes / Limits.recordedBlock * 2
        return blocks + Limits.recordedStart / MVCC::Limits.snapshotChunk * 2 + 64
    }

    /// The same for the same decisions of the last turn.
    package var fingerprint: UInt64 { recorder.fingerprint }

    mutating func serveRecording(_ call: Call, _ body: Bytes) throws(RequestError) {
        precondition(!performing, "requests come between steps")
        _ = try RecordingRequest(request: body)
        guard recorder.isOn else {
            throw .invalid(
                "the flight recorder is disabled on this member; start it with --recording 16MiB")
        }
        guard recordings.count < Limits.recordings else {
            throw RequestError(
                .overloaded,
                "too many recording downloads in progress (\(recordings.count)); retry later")
        }
        guard connections.add(call.stream, to: call.connection, .recording) else { return }
        recordings.append(
            SentRecording(
                connection: call.connection, stream: call.stream, method: call.method,
                pieces: recorder.pieces))
        precondition(
            connections.stream(call.connection, call.stream) != nil, "somebody waits for it")
        precondition(recordings.count <= Limits.recordings, "recordings under way have their bound")
    }

    /// Some recording could be sent further.
    @inline(__always)
    var wantsToSendRecording: Bool {
        recordings.contains { connections.allowance($0.connection, $0.stream) > Limits.partHead }
    }

    mutating func advanceRecordings() {
        checkServingInvariants()
        guard !recordings.isEmpty else { return }
        var all: [SentRecording] = []
        swap(&all, &recordings)
        for recording in all {
            var recording = recording
            if !advance(&recording) { recordings.append(recording) }
        }
        precondition(recordings.count <= Limits.recordings, "recordings under way have their bound")
    }

    /// True when it is over.
    private mutating func advance(_ recording: inout SentRecording) -> Bool {
        guard connections.stream(recording.connection, recording.stream) != nil else { return true }
        let start = recording.sent
        while recording.sent - start < UInt64(Limits.turn) {
            let allowance = connections.allowance(recording.connection, recording.stream)
            precondition(
                recording.offset >= 0 && recording.piece <= recording.pieces.count,
                "the place is in the recording")
            guard allowance > Limits.partHead else { return false }
            let part = recording.next(min(allowance - Limits.partHead, Limits.chunk))
            guard !part.isEmpty else {
                end(recording)
                return true
            }
            precondition(
                part.count + Limits.partHead <= allowance, "nothing is sent without credit")
            send(part, recording)
        }
        return false
    }

    private mutating func send(_ part: [UInt8], _ recording: SentRecording) {
        precondition(!part.isEmpty, "a part holds bytes")
        let start = effects.bytes.count
        RecordingResponse(part: part).encode(into: &effects.bytes)
        let size = effects.bytes.count - start
        precondition(size <= part.count + Limits.partHead, "the head of a part has its bound")
        connections.spend(size, recording.connection, recording.stream)
        emit(.stream, recording.connection, recording.stream, recording.method, from: start)
        precondition(
            connections.allowance(recording.connection, recording.stream) >= 0,
            "nothing is sent without credit")
    }

    private mutating func end(_ recording: SentRecording) {
        precondition(recording.sent > 0, "a recording has bytes")
        precondition(recording.piece == recording.pieces.count, "all of it was sent")
        connections.remove(recording.stream, from: recording.connection)
        let start = effects.bytes.count
        RecordingResponse(header: header, bytes: recording.sent, checksum: recording.checksum)
            .encode(into: &effects.bytes)
        emit(.response, recording.connection, recording.stream, recording.method, from: start)
        precondition(
            connections.stream(recording.connection, recording.stream) == nil,
            "the last answer ends the call")
    }
}

extension Store {
    var recordingMethod: UInt32 { UInt32(bitPattern: Wire::Method.recording.rawValue) }
}
