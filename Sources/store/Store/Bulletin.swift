internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// What watches that keep up are still to be told: each event is encoded once in each style, and
/// watches that are told the same share the bytes of one frame's body.
///
/// Picture notices pinned one over the other. A watch only remembers the uppermost notice that is meant
/// for it (`Place`); each notice tells which event it is and which notice lies below it. Watches that
/// wait for the same notices remember the same place, so whatever is copied for one of them is right for
/// all. The board is cleared when nobody waits any more.
struct Bulletin: Equatable {
    /// Which parts of an event a watch is told.
    struct Style: Equatable {
        var previous: Bool
        var keysOnly: Bool

        fileprivate var number: Int { (previous ? 1 : 0) + (keysOnly ? 2 : 0) }
    }

    typealias Place = Int32
    static let nothing: Place = -1

    private struct Notice: Equatable {
        var event: Range<Int>
        var below: Place
        /// Pinned upon it last, in each style.
        var above = Bulletin.bare
        /// In the bytes of the effects, once somebody needed it in this round.
        var body: Range<Int>?
    }

    private static let bare = SIMD4<Place>(repeating: nothing)

    /// Events, each as field 3 of WatchResponse.
    private var bytes: [UInt8] = []
    private var notices: [Notice] = []
    /// Pinned upon the bare board last, in each style.
    private var lowest = Bulletin.bare
    /// Notices that have a body.
    private var written: [Place] = []
    /// Of the present event: where it stands in each style, and the notices of it so far.
    private var encoded = [Range<Int>?](repeating: nil, count: 4)
    private var page = 0

    mutating func clear() {
        let isSmall = bytes.count < Limits.chunk
        bytes.removeAll(keepingCapacity: isSmall)
        notices.removeAll(keepingCapacity: isSmall)
        written.removeAll(keepingCapacity: isSmall)
        lowest = Bulletin.bare
        turnPage()
        checkInvariants()
    }

    var isEmpty: Bool { notices.isEmpty }

    /// So much waits that those who wait should rather read history.
    var isFull: Bool { bytes.count > Limits.bulletin }

    /// The bytes of the effects are those of another round now.
    mutating func forgetBodies() {
        precondition(written.count <= notices.count, "a notice has one body")
        for place in written { notices[Int(place)].body = nil }
        written.removeAll(keepingCapacity: true)
        checkInvariants()
    }

    /// Another event begins.
    mutating func turnPage() {
        for style in encoded.indices { encoded[style] = nil }
        page = notices.count
        checkInvariants()
    }

    /// What holds between any two changes.
    private func checkInvariants() {
        precondition(page <= notices.count, "a page begins behind the notices before it")
        precondition(notices.isEmpty || !bytes.isEmpty, "every notice tells of an event")
    }

    /// The place of a watch that saw what is at `place` and is told the present event.
    mutating func add(
        _ event: borrowing EventView, _ style: Style, after place: Place
    ) -> Place {
        checkInvariants()
        precondition(place >= Self.nothing && Int(place) < page, "a watch is told each event once")
        let present =
            place == Self.nothing
            ? lowest[style.number] : notices[Int(place)].above[style.number]
        if Int(present) >= page { return present }
        let range = encoded[style.number] ?? encode(event, style)
        precondition(notices.count < Int(Place.max), "every notice has a place")
        let new = Place(notices.count)
        notices.append(Notice(event: range, below: place))
        if place == Self.nothing {
            lowest[style.number] = new
        } else {
            notices[Int(place)].above[style.number] = new
        }
        checkInvariants()
        return new
    }

    private mutating func encode(_ event: borrowing EventView, _ style: Style) -> Range<Int> {
        precondition(encoded[style.number] == nil, "each event is written once in each style")
        let start = bytes.count
        Hot.append(event, style, to: &bytes)
        encoded[style.number] = start..<bytes.count
        precondition(bytes.count > start, "an event says something")
        return start..<bytes.count
    }

    /// The body of a frame that tells all up to `place`, added to `out` when nobody needed it before.
    mutating func body(
        of place: Place, _ header: ResponseHeader, in out: inout [UInt8]
    ) -> Range<Int> {
        checkInvariants()
        precondition(
            place > Self.nothing && Int(place) < notices.count, "only what was pinned up is told")
        if let body = notices[Int(place)].body { return body }
        var events: [Range<Int>] = []
        var next = place
        while next != Self.nothing {
            events.append(notices[Int(next)].event)
            next = notices[Int(next)].below
        }
        precondition(!events.isEmpty, "a frame tells of an event")
        let start = out.count
        Hot.appendHeader(field: 1, header, to: &out)
        for event in events.reversed() { out.append(bytes.span.extracting(event)) }
        notices[Int(place)].body = start..<out.count
        written.append(place)
        return start..<out.count
    }
}

extension Hot {
    /// An element of `events` of a WatchResponse.
    static func append(
        _ event: borrowing EventView, _ style: Bulletin.Style, to bytes: inout [UInt8]
    ) {
        let type: EventType = event.kind == .put ? .put : .delete
        let value = style.keysOnly ? Bytes() : event.value
        if style.previous, let facts = event.previous {
            appendEvent(
                type: type, key: event.key, value: value, facts: KeyFacts(event.facts),
                previousValue: style.keysOnly ? Bytes() : event.previousValue,
                previousFacts: KeyFacts(facts), to: &bytes)
        } else {
            appendEvent(
                type: type, key: event.key, value: value, facts: KeyFacts(event.facts),
                to: &bytes)
        }
    }
}
