import Base
import Wire

/// What is between members: it delays, loses, doubles and reorders messages, and is cut now and then.
///
/// A member speaks to another over a connection of its own. When that ends, what is under way on it is
/// lost, and the next one begins; sometimes the old one still delivers something afterwards.
struct Network {
    struct Rates {
        var delay: ClosedRange<Instant.Span>
        /// How long messages that come late may take on average.
        var lateness: Instant.Span
        /// Messages of a connection arrive in the order in which they were sent.
        var ordered: Bool
    }

    /// From one member to another.
    private struct Way {
        var isCut = false
        /// The number of the connection.
        var connection: UInt32 = 1
        /// Holds everything back until then.
        var clogged = Moment.zero
        /// Takes this long for a byte, and has taken on work until then.
        var slowness: UInt64 = 0
        var busy = Moment.zero
        /// When the last message arrives, small and bulk.
        var last = (small: Moment.zero, bulk: Moment.zero)
    }

    /// One copy of a message on its way.
    struct Passage: Equatable {
        var arrival: Moment
        /// Which connection carries it; 0: one that ended long ago.
        var connection: UInt32
    }

    private(set) var rates: Rates
    private var generator: SeededGenerator
    private var loss: Odds
    private var duplication: Odds
    private var lateness: Odds
    private var ghost: Odds
    private var flip: Odds
    private var ways = [Way](repeating: Way(), count: Limits.nodes * Limits.nodes)

    init(_ rates: Rates, odds: (Fault) -> UInt64, seed: UInt64) {
        func odd(_ fault: Fault) -> Odds { Odds(fault, perMillion: odds(fault), seed: seed) }
        self.rates = rates
        generator = SeededGenerator(seed: seed, name: "network")
        loss = odd(.loss)
        duplication = odd(.duplication)
        lateness = odd(.lateness)
        ghost = odd(.ghost)
        flip = odd(.bitFlip)
    }

    private func pair(_ from: Int, _ to: Int) -> Int { from * Limits.nodes + to }

    func isCut(from: Int, to: Int) -> Bool { ways[pair(from, to)].isCut }

    mutating func cut(from: Int, to: Int) { ways[pair(from, to)].isCut = true }

    mutating func mend(from: Int, to: Int) { ways[pair(from, to)].isCut = false }

    mutating func clog(from: Int, to: Int, until end: Moment) {
        ways[pair(from, to)].clogged = end
    }

    /// Every byte takes so many nanoseconds from now on; 0: as fast as it comes.
    mutating func slow(from: Int, to: Int, by nanoseconds: UInt64) {
        ways[pair(from, to)].slowness = nanoseconds
    }

    /// A new connection takes the place of the one there was.
    mutating func connect(from: Int, to: Int) {
        let place = pair(from, to)
        ways[place].isCut = false
        ways[place].connection += 1
        ways[place].last = (.zero, .zero)
        ways[place].busy = .zero
    }

    /// Whether what a connection carries still arrives.
    func delivers(_ connection: UInt32, from: Int, to: Int) -> Bool {
        let way = ways[pair(from, to)]
        return !way.isCut && (connection == way.connection || connection == 0)
    }

    /// Everything passes from now on, and soon.
    mutating func heal() {
        for place in ways.indices {
            ways[place] = Way(connection: ways[place].connection)
        }
        for odds in [\Network.loss, \.duplication, \.lateness, \.ghost, \.flip] {
            self[keyPath: odds].perMillion = 0
        }
    }

    // MARK: Messages

    /// How a message of so many bytes that is sent now travels: no passage when it is lost.
    mutating func passages(
        from: Int, to: Int, bulk: Bool, size: Int, at now: Moment
    ) -> (first: Passage?, second: Passage?) {
        let place = pair(from, to)
        guard !ways[place].isCut, !loss.strike() else { return (nil, nil) }
        let connection = ways[place].connection
        guard let time = arrival(place, bulk, size, at: now) else { return (nil, nil) }
        let first = Passage(arrival: time, connection: connection)
        if ghost.strike() {
            let time = now + ghost.around(.seconds(3))
            return (first, Passage(arrival: time, connection: 0))
        }
        guard duplication.strike(), let again = arrival(place, bulk, size, at: now) else {
            return (first, nil)
        }
        return (first, Passage(arrival: again, connection: connection))
    }

    private mutating func arrival(
        _ place: Int, _ bulk: Bool, _ size: Int, at now: Moment
    ) -> Moment? {
        var time = max(now, ways[place].clogged) + generator.span(rates.delay)
        if lateness.strike() { time = time + lateness.around(rates.lateness) }
        if ways[place].slowness > 0 {
            let work = Instant.Span(nanoseconds: ways[place].slowness * UInt64(size))
            let done = max(now, ways[place].busy) + work
            // The sender's buffer is full.
            guard done.since(now) < .seconds(3) else { return nil }
            ways[place].busy = done
            time = max(time, done)
        }
        guard rates.ordered else { return time }
        return bulk ? order(time, &ways[place].last.bulk) : order(time, &ways[place].last.small)
    }

    private func order(_ time: Moment, _ last: inout Moment) -> Moment {
        last = max(time, last + Instant.Span(nanoseconds: 1))
        return last
    }

    // MARK: Frames

    /// What the other side reads of a message, which travels as a frame. Nil when some bits were turned
    /// over on the way and it finds that: then it ends the connection, as where the next frame begins is
    /// not known.
    mutating func read(_ body: [UInt8]) -> [UInt8]? {
        guard flip.strike() else { return body }
        var frame: [UInt8] = []
        frame.appendFrame(type: .request, flags: .oneWay, stream: 1, method: .peer, body: body.span)
        for _ in 0..<flip.draw(1...4) {
            frame[flip.draw(0...frame.count - 1)] ^= 1 << UInt8(flip.draw(0...7))
        }
        do throws(FrameFault) {
            // Without an end, the connection is silent until somebody ends it.
            guard let (_, range) = try FrameReader.next(in: frame.span) else { return nil }
            return Array(frame[range])
        } catch {
            return nil
        }
    }
}

extension Network.Rates {
    init(_ generator: inout SeededGenerator) {
        let slow = UInt64(generator.pick([100, 500, 5_000, 30_000]))
        delay = .microseconds(20)...(.microseconds(slow))
        lateness = .milliseconds(UInt64(generator.draw(5...1_000)))
        ordered = generator.coin()
    }
}
