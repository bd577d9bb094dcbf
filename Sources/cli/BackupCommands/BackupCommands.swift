/// The commands that handle the store's files: `martlet store backup`, `restore`, `verify` and
/// `force-new-cluster`, and `martlet secret save-key` and `load-key`.
///
/// Only these commands need the store's own code, so no others wait for it to compile.
///
/// Imports: `CommandBase`, `Client`, `Archive`, `Disk`, `Salvage`, `Secrets`.
/// Never: `RPC`, `Raft`, another target of commands.
