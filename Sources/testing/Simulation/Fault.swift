/// What goes wrong by itself, again and again. Each kind draws from streams of chance of its own, so that
/// a world without one of them is otherwise the same.
enum Fault: Int, CaseIterable {
    /// A member loses power.
    case crash
    /// Several do, at once.
    case outage
    /// Power fails while something rare is being written.
    case badMoment
    /// The leader is cut off with its clients; who follows it loses power as soon as it has begun.
    case usurpation
    /// A member is stopped in good order: it hands on what it leads before.
    case orderlyStop
    /// A member stands still for a while, and does not know; its clock goes on.
    case freeze

    /// Clocks run up to 500 ppm too fast or too slow.
    case clockDrift
    /// The clock on the wall jumps, up to an hour either way.
    case clockJump
    /// A machine stands still together with its clock.
    case suspension

    /// The members fall into two groups.
    case partition
    /// One member is not heard by another.
    case cutOneWay
    /// A member believes that a connection broke.
    case linkLoss
    /// A connection ends in the middle of a frame: what is under way is lost.
    case frameCut
    /// The other side is gone, and the sender notices only by its silence.
    case halfOpen
    /// Everything from one member to another is held up, and comes at once.
    case clog
    /// A way between two members takes few bytes a second.
    case slowLink
    /// Messages are lost, come twice, come late,
    case loss
    case duplication
    case lateness
    /// come long after, by a connection that outlived its member,
    case ghost
    /// or with some bits turned over.
    case bitFlip

    /// A disk takes up to half a minute for one write.
    case stall
    /// There is no room on a disk, for a while.
    case diskFull
    /// A sync fails: the member must stop, and not believe a second one.
    case failingSync
    /// A disk says that it has synced, and has not.
    case lyingSync
    /// A log cannot be read when the member starts, until it is tried again.
    case readError
    /// Of what a log's disk holds, bits turn over; a sector is as it was before; a sector was written to
    /// another place,
    case bitRot
    case staleSector
    case misdirectedWrite
    /// or is read from another.
    case misdirectedRead
    /// One of the copies of term and vote cannot be read any more.
    case slotRot
    /// Some records of a state are not what was written.
    case stateRot
    /// Everything on a member's disk is read again.
    case scrub

    /// The operator adds, promotes or removes a member.
    case membership
    /// The operator moves leadership.
    case transfer
    /// A member is lost with its disk, and another takes its place.
    case replacement
    /// The operator tells another address of a member.
    case address
    /// A machine is started again under another address.
    case relocation
    /// A learner comes back with an empty disk.
    case rebirth
    /// A member's program becomes newer, or is tried with an older one.
    case upgrade

    /// A member stops, and the last group that it synced is damaged before it starts again.
    case tailRot
}

extension Fault {
    /// The name in traces and for `--without`. The case names seed the random generators, so they
    /// cannot change; they are accepted as aliases.
    var name: String {
        switch self {
        case .badMoment: "crashDuringWrite"
        case .usurpation: "leaderIsolation"
        case .clog: "linkStall"
        case .lateness: "delay"
        case .ghost: "staleMessage"
        case .rebirth: "learnerWipe"
        default: "\(self)"
        }
    }

    func isNamed(_ text: String) -> Bool { text == name || text == "\(self)" }

    /// When a fault occurs in a dense run. It is enabled in one of `oneIn` runs.
    enum Trigger {
        /// On a timer, with this many seconds between occurrences across the cluster.
        case periodic(every: ClosedRange<Int>, oneIn: UInt64)
        /// Per operation, with one of these probabilities in parts per million.
        case perOperation([UInt64], oneIn: UInt64)
    }

    var trigger: Trigger {
        switch self {
        case .crash: .periodic(every: 2...6, oneIn: 1)
        case .outage: .periodic(every: 4...20, oneIn: 3)
        case .badMoment: .perOperation([5_000, 50_000, 100_000], oneIn: 3)
        case .usurpation: .periodic(every: 2...8, oneIn: 3)
        case .orderlyStop: .periodic(every: 2...8, oneIn: 4)
        case .freeze: .periodic(every: 1...8, oneIn: 3)
        case .clockDrift: .perOperation([1_000_000], oneIn: 2)
        case .clockJump: .periodic(every: 1...8, oneIn: 4)
        case .suspension: .periodic(every: 2...10, oneIn: 4)
        case .partition: .periodic(every: 2...8, oneIn: 2)
        case .cutOneWay: .periodic(every: 2...8, oneIn: 3)
        case .linkLoss: .periodic(every: 1...8, oneIn: 3)
        case .frameCut: .periodic(every: 1...4, oneIn: 3)
        case .halfOpen: .periodic(every: 2...8, oneIn: 4)
        case .clog: .periodic(every: 1...8, oneIn: 3)
        case .slowLink: .periodic(every: 2...8, oneIn: 4)
        case .loss: .perOperation([1_000, 20_000, 100_000], oneIn: 2)
        case .duplication: .perOperation([1_000, 50_000], oneIn: 2)
        case .lateness: .perOperation([1_000, 20_000], oneIn: 2)
        case .ghost: .perOperation([1_000, 10_000], oneIn: 4)
        case .bitFlip: .perOperation([100, 2_000, 20_000], oneIn: 4)
        case .stall: .perOperation([100, 2_000], oneIn: 2)
        case .diskFull: .periodic(every: 2...8, oneIn: 4)
        case .failingSync: .perOperation([100, 2_000], oneIn: 4)
        case .lyingSync: .periodic(every: 1...6, oneIn: 4)
        case .readError: .perOperation([50_000, 300_000], oneIn: 4)
        case .bitRot: .periodic(every: 1...5, oneIn: 4)
        case .staleSector: .periodic(every: 1...5, oneIn: 5)
        case .misdirectedWrite: .periodic(every: 1...5, oneIn: 5)
        case .misdirectedRead: .perOperation([50_000, 300_000], oneIn: 5)
        case .slotRot: .periodic(every: 1...5, oneIn: 4)
        case .stateRot: .periodic(every: 2...8, oneIn: 5)
        case .scrub: .periodic(every: 1...4, oneIn: 3)
        case .membership: .periodic(every: 2...5, oneIn: 3)
        case .transfer: .periodic(every: 2...8, oneIn: 3)
        case .replacement: .periodic(every: 2...10, oneIn: 4)
        case .address: .periodic(every: 2...8, oneIn: 5)
        case .relocation: .periodic(every: 2...8, oneIn: 5)
        case .rebirth: .periodic(every: 1...4, oneIn: 3)
        case .upgrade: .periodic(every: 1...4, oneIn: 4)
        case .tailRot: .periodic(every: 2...8, oneIn: 4)
        }
    }

    /// It happens where all is well, too.
    var isOrdinary: Bool {
        switch self {
        case .clockDrift, .scrub, .transfer, .orderlyStop, .address, .relocation, .upgrade: true
        default: false
        }
    }
}
