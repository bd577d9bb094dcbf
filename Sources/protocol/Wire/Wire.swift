/// The whole protocol: `StoreWire`, and the messages of the other daemons and of the cluster's
/// records, which `proto/generate` writes into `Messages/`.
///
/// These messages are a target of their own because they need no speed: the debug build does not
/// optimise them.
///
/// Imports: `StoreWire`, `CProtobuf`, `Base`. Never: sockets, files, clocks.
@_exported public import StoreWire

/// A unit's desired state as the store has it. The message keeps its released name in proto/.
package typealias DesiredUnitRecord = UnitWish
