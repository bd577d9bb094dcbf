package import Base
internal import CUV
internal import Glibc

/// A UDP socket. What came together is taken with one call, and what is answered at once leaves with one.
@safe package final class Datagrams {
    /// Shown each datagram and who sent it; what is appended to `answer` goes back to the sender.
    package typealias Receiver = (
        _ datagram: Bytes, _ sender: Sender, _ answer: inout [UInt8]
    ) -> Void

    /// Who sent a datagram. To be asked while that is shown, not later.
    @safe package struct Sender {
        fileprivate let name: UnsafePointer<sockaddr_storage>

        package var address: SocketAddress? {
            unsafe SocketAddress(UnsafeRawPointer(name).assumingMemoryBound(to: sockaddr.self))
        }
    }

    /// Where it hears; with the real port if 0 was asked for.
    package let address: Address
    /// Nobody listens where this socket talks to.
    package var onRefusal: (() -> Void)?
    private let loop: Loop
    private let descriptor: Int32
    private let largest: Int
    private let batch: Batch
    private var readiness: Readiness?
    private var hearer: Receiver?
    private var answers: [UInt8] = []

    /// Hears what comes to `address`, which is one of this machine's own, not all of them: answers must
    /// leave from where they are awaited. A datagram is cut off at `largest` bytes.
    package static func open(
        on loop: Loop, _ address: Address, largest: Int, _ hearer: @escaping Receiver
    ) throws(LoopFailure) -> Datagrams {
        guard case .host(let host, let port) = address else {
            throw LoopFailure(.notASocket, "listen on", "\(address)")
        }
        let descriptor = try Lookup.now(host, port: port)[0].bind(.datagrams, address)
        return try Datagrams(
            on: loop, descriptor, address, largest: largest, together: together(largest), hearer)
    }

    /// A socket that has an address but nobody behind it yet: for `adopt`, here or in another process.
    /// It belongs to the caller.
    package static func reserve(_ address: Address) throws(LoopFailure) -> Int32 {
        guard case .host(let host, let port) = address else {
            throw LoopFailure(.notASocket, "listen on", "\(address)")
        }
        return try Lookup.now(host, port: port)[0].bind(.datagrams, address)
    }

    /// Hears what comes to a socket that somebody else has bound, perhaps in another network
    /// namespace: answers leave from there.
    package static func adopt(
        on loop: Loop, descriptor: Int32, largest: Int, _ hearer: @escaping Receiver
    ) throws(LoopFailure) -> Datagrams {
        try Datagrams(
            on: loop, descriptor, .host("descriptor \(descriptor)", port: 0), largest: largest,
            together: together(largest), hearer)
    }

    /// Whether a descriptor is a socket of this kind.
    package static func fits(_ descriptor: Int32) -> Bool {
        var kind: Int32 = 0
        var size = socklen_t(MemoryLayout<Int32>.size)
        return unsafe getsockopt(descriptor, SOL_SOCKET, SO_TYPE, &kind, &size) == 0
            && kind == Int32(SOCK_DGRAM.rawValue)
    }

    private static func together(_ largest: Int) -> Int {
        min(Limits.datagramsTogether, max(1, Limits.input / largest))
    }

    /// Talks to `peer` alone, from a port that the kernel chooses.
    package static func connect(
        on loop: Loop, to peer: SocketAddress, largest: Int, _ hearer: @escaping Receiver
    ) throws(LoopFailure) -> Datagrams {
        let descriptor = try peer.connect()
        return try Datagrams(
            on: loop, descriptor, peer.address, largest: largest, together: 1, hearer)
    }

    private init(
        on loop: Loop, _ descriptor: Int32, _ address: Address, largest: Int, together: Int,
        _ hearer: @escaping Receiver
    ) throws(LoopFailure) {
        self.loop = loop
        self.descriptor = descriptor
        self.address = SocketAddress(boundTo: descriptor)?.address ?? address
        self.largest = largest
        self.hearer = hearer
        batch = unsafe Batch(together, loop.input, each: largest)
        do throws(LoopFailure) {
            readiness = try Readiness(on: loop, descriptor, .readable) { [weak self] in
                self?.take()
            }
        } catch {
            Glibc.close(descriptor)
            throw error
        }
    }

    /// Lost if the kernel has no room for it, as datagrams may be.
    package func send(_ datagram: [UInt8], to peer: SocketAddress) {
        guard readiness != nil else { return }
        unsafe peer.withPointer { name in
            unsafe _ = sendto(descriptor, datagram, datagram.count, 0, name, peer.length)
        }
    }

    /// To whom this socket is connected.
    package func send(_ datagram: [UInt8]) {
        guard readiness != nil else { return }
        unsafe _ = Glibc.send(descriptor, datagram, datagram.count, 0)
    }

    package func close() {
        guard let readiness else { return }
        readiness.close()
        self.readiness = nil
        hearer = nil
        onRefusal = nil
        Glibc.close(descriptor)
    }

    private func take() {
        let count = batch.receive(descriptor)
        guard count > 0 else {
            if count == -ECONNREFUSED { onRefusal?() }
            return
        }
        for slot in 0..<count {
            guard let hearer else { return }
            let start = answers.count
            unsafe hearer(Span(_unsafeBytes: batch[slot]), batch.sender(slot), &answers)
            if answers.count > start { batch.answer(slot, start..<answers.count) }
        }
        if readiness != nil, !answers.isEmpty { batch.send(answers, descriptor) }
        answers.removeAll(keepingCapacity: true)
    }
}

/// The kernel's tables of datagrams that come and go together.
@safe private final class Batch {
    private let count: Int
    private let input: UnsafeMutableRawPointer
    private let each: Int
    private let names: UnsafeMutablePointer<sockaddr_storage>
    /// Those that came, and after as many places those that go.
    private let headers: UnsafeMutablePointer<cuv_datagram>
    private let blocks: UnsafeMutablePointer<iovec>
    private var outgoing = 0

    init(_ count: Int, _ input: UnsafeMutableRawBufferPointer, each: Int) {
        self.count = count
        unsafe self.input = input.baseAddress!
        self.each = each
        unsafe names = .allocate(capacity: count)
        unsafe headers = .allocate(capacity: 2 * count)
        unsafe blocks = .allocate(capacity: 2 * count)
        unsafe names.initialize(repeating: sockaddr_storage(), count: count)
        unsafe headers.initialize(repeating: cuv_datagram(), count: 2 * count)
        unsafe blocks.initialize(repeating: iovec(), count: 2 * count)
        for slot in 0..<2 * count {
            unsafe headers[slot].header.msg_iov = blocks + slot
            unsafe headers[slot].header.msg_iovlen = 1
        }
        for slot in 0..<count {
            unsafe blocks[slot] = iovec(iov_base: self.input + slot * each, iov_len: each)
            unsafe headers[slot].header.msg_name = UnsafeMutableRawPointer(names + slot)
        }
    }

    deinit {
        unsafe names.deallocate()
        unsafe headers.deallocate()
        unsafe blocks.deallocate()
    }

    /// How many came, or the negative errno.
    func receive(_ descriptor: Int32) -> Int {
        outgoing = 0
        for slot in 0..<count {
            unsafe headers[slot].header.msg_namelen = socklen_t(
                MemoryLayout<sockaddr_storage>.size)
        }
        let received = unsafe cuv_receive(
            descriptor, headers, UInt32(count), Int32(MSG_DONTWAIT), nil)
        return received < 0 ? -Int(errno) : Int(received)
    }

    subscript(slot: Int) -> UnsafeRawBufferPointer {
        unsafe UnsafeRawBufferPointer(
            start: input + slot * each, count: min(each, Int(headers[slot].count)))
    }

    func sender(_ slot: Int) -> Datagrams.Sender { unsafe Datagrams.Sender(name: names + slot) }

    /// These bytes of what is sent next go to the sender of a datagram. Their place is known then.
    func answer(_ slot: Int, _ bytes: Range<Int>) {
        let place = count + outgoing
        outgoing += 1
        unsafe blocks[place] = iovec(
            iov_base: UnsafeMutableRawPointer(bitPattern: bytes.lowerBound), iov_len: bytes.count)
        unsafe headers[place].header.msg_name = headers[slot].header.msg_name
        unsafe headers[place].header.msg_namelen = headers[slot].header.msg_namelen
    }

    func send(_ answers: [UInt8], _ descriptor: Int32) {
        unsafe answers.withUnsafeBytes { bytes in
            let base = unsafe UnsafeMutableRawPointer(mutating: bytes.baseAddress!)
            for place in count..<count + outgoing {
                unsafe blocks[place].iov_base = base + Int(bitPattern: blocks[place].iov_base)
            }
            var sent = 0
            while sent < outgoing {
                let first = unsafe headers + count + sent
                let gone = unsafe cuv_send(descriptor, first, UInt32(outgoing - sent), 0)
                // The first that cannot be sent is lost; those behind it are not.
                sent += max(1, Int(gone))
            }
        }
    }
}
