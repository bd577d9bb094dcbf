/// A single-threaded event loop on libuv: sockets, timers, signals, child processes and worker
/// threads.
///
/// Entry points: `Loop`, `Stream`, `Listener`, `Connect`, `Timer`, `Child` and `Worker`. A
/// "turn" is one iteration of the loop. `Stream.send` buffers its output, and the loop writes
/// each stream once per turn; one write per message was measured to be ten times slower.
///
/// Invariants:
/// - A turn runs timers and input, then the `onTurn` hooks, then one write per stream with
///   output.
/// - Everything belongs to the loop's thread, except `Wakeup.Sender` and a worker's jobs.
/// - A handle retains itself and its callbacks until its close callback has run, one turn after
///   `close`, and then releases both.
/// - A handle makes no callbacks after `close`, or after it has reported its end.
/// - Callbacks are plain closures, and are never called from within the call that registered them.
/// - `Loop.stop` closes every handle, and `run` returns when the last one is closed.
///
/// Imports: `CUV` (no other target does), `Base`, the C library. Never: other targets, `async`.
