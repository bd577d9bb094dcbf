package import Base

// What members tell each other all the time goes around protobuf-c, which would copy every entry once more.
// What is odd in a message, and every other one, is left to it.

extension PeerMessage {
    package static func read(quickly body: Bytes) -> PeerMessage? {
        var message = PeerMessage()
        var reader = FieldReader(0..<body.count)
        do {
            while let field = try reader.next(in: body) {
                switch field.number {
                case 1: message.from = try field.fixed
                case 2: message.to = try field.fixed
                case 3: message.term = try field.count
                case 40:
                    guard let version = UInt32(exactly: try field.count) else { return nil }
                    message.version = version
                case 41: message.birth = try field.fixed
                default:
                    guard message.body == nil, let said = try Choice(body, field) else {
                        return nil
                    }
                    message.body = said
                }
            }
        } catch { return nil }
        return message
    }

    /// False when it is none of those, and nothing was written.
    package func write(quickly bytes: inout [UInt8]) -> Bool {
        guard let (field, inner) = body?.measured else { return false }
        let size =
            EncodedSize.fixed64(1, from) + EncodedSize.fixed64(2, to) + EncodedSize.number(3, term)
            + EncodedSize.lengthDelimited(field, inner) + EncodedSize.number(40, UInt64(version))
            + EncodedSize.fixed64(41, birth)
        unsafe ProtobufEncoder.append(size, to: &bytes) { encoder in
            unsafe encoder.fixed64(1, from)
            unsafe encoder.fixed64(2, to)
            unsafe encoder.number(3, term)
            unsafe encoder.lengthDelimited(field, inner)
            unsafe body?.write(with: &encoder)
            unsafe encoder.number(40, UInt64(version))
            unsafe encoder.fixed64(41, birth)
        }
        return true
    }
}

/// The numbers of a message that has nothing else, in its fields from 1 on; zeros behind the last.
private typealias Numbers = InlineArray<6, UInt64>

extension PeerMessage.Choice {
    /// Nil when it is not read here.
    fileprivate init?(_ body: Bytes, _ field: Field) throws(FieldFault) {
        let range = try field.bytes
        switch field.number {
        case 6:
            guard let request = try AppendRequest(body, range) else { return nil }
            self = .appendRequest(request)
        case 7, 8, 9, 11, 12:
            guard let numbers = try Self.numbers(body, range) else { return nil }
            self.init(field.number, numbers)
        case 15:
            var (reader, payload) = (FieldReader(range), 0..<0)
            while let field = try reader.next(in: body) {
                guard field.number == 1 else { return nil }
                payload = try field.bytes
            }
            self = .forwardRequest(ForwardRequest(payload: body.extracting(payload).array))
        default: return nil
        }
    }

    private static func numbers(
        _ body: Bytes, _ range: Range<Int>
    ) throws(FieldFault) -> Numbers? {
        var numbers = Numbers(repeating: 0)
        var reader = FieldReader(range)
        while let field = try reader.next(in: body) {
            guard (1...numbers.count).contains(Int(field.number)) else { return nil }
            numbers[Int(field.number) - 1] = try field.count
        }
        return numbers
    }

    private init(_ field: UInt32, _ numbers: Numbers) {
        self =
            switch field {
            case 7:
                .appendResponse(
                    AppendResponse(
                        matched: numbers[0] != 0, index: numbers[1], hintIndex: numbers[2],
                        hintTerm: numbers[3], life: numbers[4], alone: numbers[5] != 0))
            case 8: .heartbeat(Heartbeat(commit: numbers[0], readRound: numbers[1]))
            case 9: .heartbeatResponse(HeartbeatResponse(readRound: numbers[0]))
            case 11: .readIndexRequest(ReadIndexRequest(id: numbers[0], life: numbers[1]))
            default:
                .readIndexResponse(
                    ReadIndexResponse(
                        id: numbers[0], index: numbers[1], refused: numbers[2] != 0))
            }
    }

    private var numbers: (field: Int, numbers: Numbers)? {
        switch self {
        case .appendResponse(let answer):
            (
                7,
                [
                    answer.matched ? 1 : 0, answer.index, answer.hintIndex, answer.hintTerm,
                    answer.life, answer.alone ? 1 : 0,
                ]
            )
        case .heartbeat(let beat): (8, [beat.commit, beat.readRound, 0, 0, 0, 0])
        case .heartbeatResponse(let beat): (9, [beat.readRound, 0, 0, 0, 0, 0])
        case .readIndexRequest(let read): (11, [read.id, read.life, 0, 0, 0, 0])
        case .readIndexResponse(let read):
            (12, [read.id, read.index, read.refused ? 1 : 0, 0, 0, 0])
        default: nil
        }
    }

    /// Its field, and how many bytes it takes there; nil when it is not written here.
    fileprivate var measured: (field: Int, size: Int)? {
        switch self {
        case .appendRequest(let request): return (6, request.size)
        case .forwardRequest(let request): return (15, EncodedSize.bytes(1, request.payload.count))
        default:
            guard let (field, numbers) = numbers else { return nil }
            var size = 0
            for place in numbers.indices { size += EncodedSize.number(place + 1, numbers[place]) }
            return (field, size)
        }
    }

    fileprivate func write(with encoder: inout ProtobufEncoder) {
        switch self {
        case .appendRequest(let request): unsafe request.write(with: &encoder)
        case .forwardRequest(let request): unsafe encoder.bytes(1, request.payload.span)
        default:
            guard let (_, numbers) = numbers else { return }
            for place in numbers.indices { unsafe encoder.number(place + 1, numbers[place]) }
        }
    }
}

extension AppendRequest {
    /// More entries are left to protobuf-c, which knows how much memory they may take.
    private static let quick = 1024

    fileprivate init?(_ body: Bytes, _ range: Range<Int>) throws(FieldFault) {
        self.init()
        var reader = FieldReader(range)
        while let field = try reader.next(in: body) {
            switch field.number {
            case 1: previousIndex = try field.count
            case 2: previousTerm = try field.count
            case 3: commit = try field.count
            case 4:
                guard entries.count < Self.quick,
                    let entry = try EntryMessage(body, field.bytes)
                else { return nil }
                entries.append(entry)
            case 5: news = try field.flag
            case 6: unhurried = try field.flag
            default: return nil
            }
        }
    }

    fileprivate var size: Int {
        var size =
            EncodedSize.number(1, previousIndex) + EncodedSize.number(2, previousTerm)
            + EncodedSize.number(3, commit)
            + EncodedSize.number(5, news ? 1 : 0 as UInt64)
            + EncodedSize.number(6, unhurried ? 1 : 0 as UInt64)
        for entry in entries { size += EncodedSize.lengthDelimited(4, entry.size) }
        return size
    }

    fileprivate func write(with encoder: inout ProtobufEncoder) {
        unsafe encoder.number(1, previousIndex)
        unsafe encoder.number(2, previousTerm)
        unsafe encoder.number(3, commit)
        for entry in entries {
            unsafe encoder.lengthDelimited(4, entry.size)
            unsafe entry.write(with: &encoder)
        }
        unsafe encoder.number(5, news ? 1 : 0 as UInt64)
        unsafe encoder.number(6, unhurried ? 1 : 0 as UInt64)
    }
}

extension EntryMessage {
    fileprivate init?(_ body: Bytes, _ range: Range<Int>) throws(FieldFault) {
        self.init()
        var reader = FieldReader(range)
        while let field = try reader.next(in: body) {
            switch field.number {
            case 1: term = try field.count
            case 2: index = try field.count
            case 3: kind = EntryKind(rawValue: try field.number32)
            case 4: payload = body.extracting(try field.bytes).array
            default: return nil
            }
        }
    }

    fileprivate var size: Int {
        EncodedSize.number(1, term) + EncodedSize.number(2, index)
            + EncodedSize.number(3, Int64(kind.rawValue))
            + EncodedSize.bytes(4, payload.count)
    }

    fileprivate func write(with encoder: inout ProtobufEncoder) {
        unsafe encoder.number(1, term)
        unsafe encoder.number(2, index)
        unsafe encoder.number(3, Int64(kind.rawValue))
        unsafe encoder.bytes(4, payload.span)
    }
}
