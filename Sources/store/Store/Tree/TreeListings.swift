internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// A listing on its way out. The tree keeps no past, so all of it is written down at once, and sent
/// as credit allows.
struct TreeListing: Equatable {
    var method: UInt32
    /// Of what it is.
    var path: Tree.Path
    var parts: [[UInt8]] = []
    var sent = 0
    /// The answer that ends it.
    var last: [UInt8] = []
    var bytes = 0
}

/// Encodes a directory listing, as one response or in chunks.
struct TreeListingEncoder {
    let limit: Int
    let partSize: Int
    var nodes: [TreeNode] = []
    var size = 0
    var parts: [[UInt8]] = []
    var total = 0

    /// Adds a node; returns false if the listing now exceeds its limit.
    mutating func add(_ node: Tree.Node) -> Bool {
        checkInvariants()
        precondition(nodes.isEmpty == (size == 0), "every node has a size")
        let cost = node.key.count + (node.value?.count ?? 0) + 64
        if size + cost > partSize, !nodes.isEmpty { endPart() }
        nodes.append(TreeNode(node))
        size += cost
        total += cost
        precondition(
            size <= partSize || nodes.count == 1,
            "only a node that is too long fills more than a part")
        checkInvariants()
        return total <= limit
    }

    mutating func endPart() {
        checkInvariants()
        precondition(!nodes.isEmpty, "no part is empty")
        parts.append(TreeResponse(nodes: nodes).encoded)
        nodes.removeAll(keepingCapacity: true)
        size = 0
        precondition(size <= total, "a part is not longer than the whole")
        checkInvariants()
    }

    /// Checks the invariants.
    private func checkInvariants() {
        precondition(nodes.isEmpty == (size == 0), "every node has a size")
        precondition(size <= total, "a part is not longer than the whole")
        precondition(parts.isEmpty || total > size, "every part before this one has a size")
    }
}

extension Store {
    mutating func lookAtTree(_ call: Call, _ body: Bytes) throws(RequestError) {
        effects.checkInvariants()
        let request = try TreeRequest(request: body)
        let path = try Tree.Path(request: request.path)
        let limit = request.chunked ? Limits.treeListing : Wire::Limits.maximumFrame
        var pen = TreeListingEncoder(limit: limit, partSize: request.chunked ? Limits.chunk : limit)
        var response = treeResponse
        response.leaderless = raft.leader == nil
        do throws(Tree.Failure) {
            let time = shownTime
            let node = try mvcc.look(at: path, recursive: request.recursive, time: time) {
                pen.add($0)
            }
            response.node = TreeNode(node)
        } catch {
            response.fail(error)
        }
        guard pen.total <= limit else { throw Self.tooLong(request, limit) }
        precondition(
            request.chunked || pen.parts.isEmpty, "what goes out in one piece was written in one")
        directory.looks.add(response.failure == nil)
        precondition(response.failure == nil || pen.total == 0, "what has failed shows nothing")
        guard request.chunked else {
            response.nodes = pen.nodes
            return answer(call, response)
        }
        if !pen.nodes.isEmpty { pen.endPart() }
        try open(call, pen.parts, response, of: path)
    }

    private static func tooLong(_ request: TreeRequest, _ limit: Int) -> RequestError {
        RequestError(
            .frameTooLarge,
            "the listing exceeds \(limit) bytes; "
                + (request.chunked
                    ? "list its subdirectories one at a time" : "request a chunked response"))
    }

    private mutating func open(
        _ call: Call, _ parts: [[UInt8]], _ response: TreeResponse, of path: Tree.Path
    ) throws(RequestError) {
        let bytes = parts.reduce(0) { $0 + $1.count }
        precondition(bytes >= parts.count, "no part is empty")
        guard directory.listingBytes + bytes <= Limits.treeListings else {
            throw RequestError(
                .overloaded, "too many directory listings in progress on this member; retry later")
        }
        let listing = TreeListing(
            method: call.method, path: path, parts: parts, last: response.encoded, bytes: bytes)
        guard connections.add(call.stream, to: call.connection, .treeListing(listing)) else {
            return
        }
        directory.listingBytes += bytes
        directory.listings.append((call.connection, call.stream))
        precondition(directory.listingBytes <= Limits.treeListings, "listings keep to their limit")
    }

    mutating func advanceTree() {
        var due: [(ClientConnectionID, UInt32)] = []
        swap(&due, &directory.listings)
        precondition(directory.listings.isEmpty, "whoever may go on is looked at once")
        for (session, stream) in due {
            guard case .treeListing(let listing)? = connections.stream(session, stream)?.kind else {
                continue
            }
            advance(listing, session, stream)
        }
        advanceTreeWatches()
        effects.checkInvariants()
    }

    private mutating func advance(
        _ listing: TreeListing, _ session: ClientConnectionID, _ stream: UInt32
    ) {
        precondition(listing.sent <= listing.parts.count, "a listing ends with its last part")
        var listing = listing
        while listing.sent < listing.parts.count {
            let part = listing.parts[listing.sent]
            guard part.count <= connections.allowance(session, stream) else { break }
            connections.spend(part.count, session, stream)
            precondition(
                connections.allowance(session, stream) >= 0, "nobody is sent more than they take")
            send(.stream, part, listing.method, session, stream)
            listing.sent += 1
        }
        guard listing.sent == listing.parts.count else {
            return wait(listing, session, stream)
        }
        forget(listing, session, stream)
        send(.response, listing.last, listing.method, session, stream)
        effects.checkInvariants()
    }

    private mutating func wait(
        _ listing: TreeListing, _ session: ClientConnectionID, _ stream: UInt32
    ) {
        precondition(listing.sent < listing.parts.count, "only who has not heard all waits")
        guard !connections.isWindowOpen(session, stream) else {
            forget(listing, session, stream)
            return refuse(
                session, stream, listing.method,
                .invalid(
                    "a node exceeds the stream's flow-control window; retry with a window of at "
                        + "least \(Wire::Limits.maximumFrame) bytes"))
        }
        connections[session]?.streams[stream]?.kind = .treeListing(listing)
    }

    private mutating func send(
        _ type: FrameType, _ bytes: [UInt8], _ method: UInt32, _ session: ClientConnectionID,
        _ stream: UInt32
    ) {
        let start = effects.bytes.count
        effects.bytes.append(bytes.span)
        precondition(
            effects.bytes.count == start + bytes.count, "a frame holds what was written down")
        emit(type, session, stream, method, from: start)
        effects.checkInvariants()
    }

    mutating func forget(_ listing: TreeListing, _ session: ClientConnectionID, _ stream: UInt32) {
        precondition(
            listing.bytes <= directory.listingBytes, "nobody gives back more than they hold")
        directory.listingBytes -= listing.bytes
        connections.remove(stream, from: session)
        precondition(directory.listingBytes >= 0, "nobody gives back more than they hold")
    }
}
