/// The wire format: frames with checksums (`FrameReader`, `FrameHeader`) and the store's
/// protobuf messages in them. `Wire` adds the other messages.
///
/// `proto/` specifies the protocol, and `proto/generate` generates `Messages/` from it.
/// Messages are encoded and decoded by protobuf-c, except for the most frequent ones, which
/// have hand-written fast paths (`FastPath`, `PutView`, `RangeView`). Invalid input is reported
/// as a `FrameFault` or `MessageFault`, and nothing of it is kept.
///
/// Invariants:
/// - Encodings that protobuf parsers treat differently are rejected before protobuf-c sees them
///   (`MessageValidator`).
/// - Any input takes bounded time, stack and memory (`Limits`).
/// - Encoding is canonical: equal messages have equal bytes.
///
/// Imports: `CProtobuf`, `Base`. Never: sockets, files, clocks.
