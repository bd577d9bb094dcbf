package import Base

/// The limits of this target.
package enum Limits {
    /// One read takes at most this much. The buffer is the loop's, shared by all its streams.
    package static let input = 256 * 1024
    /// A partial frame up to this size waits in a block of its own size and is copied in front of
    /// the next read; a longer one grows in place.
    package static let copiedLeftover = 64 * 1024
    /// What a longer one gets, if it has room there twice; and how many such blocks are kept for the next.
    package static let longLeftover = 1024 * 1024
    package static let spareLeftovers = 4
    /// A stream whose owner leaves more than this unread fails: nobody frames that much.
    package static let leftover = 4 * 1024 * 1024
    /// What the kernel did not take at once is handed over in blocks of this size.
    package static let outputBlock = 256 * 1024
    /// Output from which on it pays to write it before the turn ends; see `Stream.push`.
    package static let pushedOutput = 16 * 1024
    /// The number of streams with output from which two threads write, and how many each takes at a
    /// time.
    package static let parallelWriteStreams = 256
    package static let parallelWriteBatch = 32
    /// Output buffers that are kept between turns, and the largest that is worth keeping.
    package static let spareBuffers = 256
    package static let spareBufferSize = 64 * 1024
    /// Those that are kept although they are larger, for the few streams that have much to say, and the
    /// largest of them. Without them the kernel would have to clear their pages in every turn.
    package static let spaciousBuffers = 4
    package static let spaciousBufferSize = 2 * 1024 * 1024
    /// Connections that wait to be accepted.
    package static let backlog: Int32 = 1024
    /// Connections that a `DescriptorListener` accepts per turn, and its pause when out of descriptors.
    package static let acceptsPerTurn = 64
    package static let acceptPause = Instant.Span.milliseconds(100)
    /// Datagrams that are taken with one call, if the loop's buffer has room for so many.
    package static let datagramsTogether = 64
    /// Bytes of a unix socket's path (`sockaddr_un` holds one more, the closing zero).
    package static let unixPath = 107
    /// Bytes of a host name.
    package static let hostName = 253
    /// Addresses of one name that are tried.
    package static let addressesPerName = 8
    /// How long one address gets to answer a connect.
    package static let connect = Instant.Span.seconds(5)
    /// How long, and for how much, a finished stream goes on reading, so that its last words are
    /// not lost to a reset.
    package static let linger = Instant.Span.seconds(1)
    package static let lingerBytes = 4 * 1024 * 1024
    /// Jobs that may wait in one worker's queue; more is a bug of the owner.
    package static let workerQueue = 65_536
}
