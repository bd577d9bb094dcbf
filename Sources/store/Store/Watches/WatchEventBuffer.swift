internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// Buffers the events that live watches have not been sent yet. Each event is encoded once per
/// style, and watches with the same pending events share one frame body.
///
/// Pending events form linked lists with shared tails. A watch stores only the position of its
/// newest `Node`; each node refers to an event and to the previous node. Watches with the same
/// pending events have the same position, so a body built for one is valid for all. The buffer is
/// cleared when no watch has pending events.
struct WatchEventBuffer: Equatable {
    /// Which parts of an event a watch receives.
    struct Style: Equatable {
        var previous: Bool
        var keysOnly: Bool

        fileprivate var number: Int { (previous ? 1 : 0) + (keysOnly ? 2 : 0) }
    }

    typealias Position = Int32
    static let noEvents: Position = -1

    private struct Node: Equatable {
        var event: Range<Int>
        var previous: Position
        /// The most recent successor of this node, per style.
        var successors = WatchEventBuffer.noSuccessors
        /// The frame body in `Effects.bytes`, once it has been built in this round.
        var body: Range<Int>?
    }

    private static let noSuccessors = SIMD4<Position>(repeating: noEvents)

    /// Encoded events, each as field 3 of WatchResponse.
    private var bytes: [UInt8] = []
    private var nodes: [Node] = []
    /// The most recent node without a predecessor, per style.
    private var roots = WatchEventBuffer.noSuccessors
    /// Nodes whose frame body has been built.
    private var written: [Position] = []
    /// The current event's encoding in each style, and the index of its first node.
    private var encoded = [Range<Int>?](repeating: nil, count: 4)
    private var firstNodeOfEvent = 0

    mutating func clear() {
        let isSmall = bytes.count < Limits.chunk
        bytes.removeAll(keepingCapacity: isSmall)
        nodes.removeAll(keepingCapacity: isSmall)
        written.removeAll(keepingCapacity: isSmall)
        roots = WatchEventBuffer.noSuccessors
        beginEvent()
        checkInvariants()
    }

    var isEmpty: Bool { nodes.isEmpty }

    /// The buffer is over its limit, so watches with pending events must read history instead.
    var isFull: Bool { bytes.count > Limits.watchEventBuffer }

    /// Invalidates the frame bodies, because `Effects.bytes` is reused in the next round.
    mutating func invalidateBodies() {
        precondition(written.count <= nodes.count, "a notice has one body")
        for place in written { nodes[Int(place)].body = nil }
        written.removeAll(keepingCapacity: true)
        checkInvariants()
    }

    /// Starts the next event.
    mutating func beginEvent() {
        for style in encoded.indices { encoded[style] = nil }
        firstNodeOfEvent = nodes.count
        checkInvariants()
    }

    /// Checks the invariants.
    private func checkInvariants() {
        precondition(firstNodeOfEvent <= nodes.count, "a page begins behind the notices before it")
        precondition(nodes.isEmpty || !bytes.isEmpty, "every notice tells of an event")
    }

    /// Appends the current event to the list that ends at `place` and returns the new position.
    mutating func add(
        _ event: borrowing EventView, _ style: Style, after place: Position
    ) -> Position {
        checkInvariants()
        precondition(
            place >= Self.noEvents && Int(place) < firstNodeOfEvent,
            "a watch is told each event once")
        let present =
            place == Self.noEvents
            ? roots[style.number] : nodes[Int(place)].successors[style.number]
        if Int(present) >= firstNodeOfEvent { return present }
        let range = encoded[style.number] ?? encode(event, style)
        precondition(nodes.count < Int(Position.max), "every notice has a place")
        let new = Position(nodes.count)
        nodes.append(Node(event: range, previous: place))
        if place == Self.noEvents {
            roots[style.number] = new
        } else {
            nodes[Int(place)].successors[style.number] = new
        }
        checkInvariants()
        return new
    }

    private mutating func encode(_ event: borrowing EventView, _ style: Style) -> Range<Int> {
        precondition(encoded[style.number] == nil, "each event is written once in each style")
        let start = bytes.count
        FastPath.append(event, style, to: &bytes)
        encoded[style.number] = start..<bytes.count
        precondition(bytes.count > start, "an event says something")
        return start..<bytes.count
    }

    /// The frame body with all events up to `place`. It is appended to `out` on first use.
    mutating func body(
        of place: Position, _ header: ResponseHeader, in out: inout [UInt8]
    ) -> Range<Int> {
        checkInvariants()
        precondition(
            place > Self.noEvents && Int(place) < nodes.count, "only what was pinned up is told")
        if let body = nodes[Int(place)].body { return body }
        var events: [Range<Int>] = []
        var next = place
        while next != Self.noEvents {
            events.append(nodes[Int(next)].event)
            next = nodes[Int(next)].previous
        }
        precondition(!events.isEmpty, "a frame tells of an event")
        let start = out.count
        FastPath.appendHeader(field: 1, header, to: &out)
        for event in events.reversed() { out.append(bytes.span.extracting(event)) }
        nodes[Int(place)].body = start..<out.count
        written.append(place)
        return start..<out.count
    }
}

extension FastPath {
    /// An element of `events` of a WatchResponse.
    static func append(
        _ event: borrowing EventView, _ style: WatchEventBuffer.Style, to bytes: inout [UInt8]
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
