import Base
import Wire

/// A stream that tells of something as it changes, besides watches of keys.
struct Following {
    enum Record {
        case tree(TreeRecord)
        case election(ElectionRecord)
    }

    var record: Record
    /// Nil while it waits for a connection.
    var stream: UInt32?
    var isWanted = true
}

// Watches of the tree and observers of elections: resumed after every loss.
extension World {
    func follow(_ record: Following.Record, _ caller: Caller) {
        guard caller.followings.count(where: { $0 != nil }) < 4 else { return }
        let free = caller.followings.firstIndex { $0 == nil } ?? caller.followings.count
        if free == caller.followings.count { caller.followings.append(nil) }
        caller.followings[free] = Following(record: record)
        begin(free, caller)
    }

    private func begin(_ place: Int, _ caller: Caller) {
        let stream: UInt32
        switch caller.followings[place]!.record {
        case .tree(let record):
            let record = record.resumption
            caller.followings[place]!.record = .tree(record)
            stream = open(.following(place), caller, .treeWatch, record.request.encoded)
        case .election(let record):
            caller.followings[place]!.record = .election(ElectionRecord(name: record.name))
            stream = open(
                .following(place), caller, .electionObserve,
                ElectionObserveRequest(name: record.name).encoded)
        }
        caller.followings[place]!.stream = stream
    }

    func resumeFollowings(_ caller: Caller) {
        for place in caller.followings.indices {
            guard let following = caller.followings[place], following.stream == nil else {
                continue
            }
            if following.isWanted { begin(place, caller) } else { caller.followings[place] = nil }
        }
    }

    func unfollow(_ caller: Caller) {
        let places = caller.followings.indices.filter { caller.followings[$0]?.isWanted == true }
        guard !places.isEmpty else { return }
        let place = caller.scenarioGenerator.pick(places)
        guard let stream = caller.followings[place]!.stream else { return }
        caller.followings[place]!.isWanted = false
        send(.cancel(stream: stream), caller.session!)
    }

    /// Something was told, or the stream ended with an answer.
    func followed(
        _ place: Int, _ body: [UInt8], isLast: Bool, _ caller: Caller
    ) throws(Violation) {
        do throws(Violation) {
            try hear(place, body, isLast, caller)
        } catch {
            throw Violation("client \(caller.index), following \(place): \(error.text)")
        }
        statistics.watchEvents += 1
        if isLast { caller.followings[place] = nil }
    }

    private func hear(
        _ place: Int, _ body: [UInt8], _ isLast: Bool, _ caller: Caller
    ) throws(Violation) {
        switch caller.followings[place]!.record {
        case .tree(var record):
            guard case .tree(let answer)? = Reply(.tree, body.span) else {
                throw Violation("a tree event does not parse")
            }
            try record.receive(answer, isLast: isLast, ledger.tree)
            let request = TreeRequest(
                path: record.request.path, recursive: record.request.recursive)
            try checkSight(
                caller, request.claims { _ in false }, since: ledger.entry(index: answer.index))
            caller.followings[place]!.record = .tree(record)
        case .election(var record):
            guard !isLast, let answer = try? ElectionLeaderResponse(decoding: body.span) else {
                throw Violation("an election event does not parse, or ends the stream")
            }
            try record.receive(answer, ledger.model)
            try checkSight(
                caller, [.line(record.name, .read)],
                since: ledger.entry(revision: answer.header?.revision ?? 0))
            caller.followings[place]!.record = .election(record)
        }
    }

    func followingEnded(
        _ place: Int, _ body: [UInt8], _ caller: Caller
    ) throws(Violation) {
        let error = error(body)
        let isWanted = caller.followings[place]!.isWanted
        let record = caller.followings[place]!.record
        caller.followings[place] = nil
        switch error.code {
        case .cancelled where !isWanted: return
        case .notPermitted, .unauthenticated:
            switch record {
            case .tree(let record):
                let request = TreeRequest(
                    path: record.request.path, recursive: record.request.recursive)
                try checkBlindness(caller, request.claims { _ in false })
            case .election(let record):
                try checkBlindness(caller, [.line(record.name, .read)])
            }
        case .versionTooLow, .noLeader, .overloaded, .deadlineExceeded: return
        default: throw Violation("client \(caller.index) lost its stream with \(error)")
        }
    }

    /// One that has not been told all that there is.
    func laggard(_ caller: Caller) -> Int? {
        caller.followings.indices.first { place in
            guard let following = caller.followings[place], following.isWanted else { return false }
            do throws(Violation) {
                guard following.stream != nil else { return true }
                switch following.record {
                case .tree(let record): try record.checkComplete(ledger.tree)
                case .election(let record): try record.checkComplete(ledger.model)
                }
                return false
            } catch {
                return true
            }
        }
    }
}
