/// Finds out what the build of an image depends on, so that an unchanged one need not run.
///
/// - `Dockerfile` splits the file into stages and instructions.
/// - `BuildSources` are the images and the paths of the context that a target reads.
/// - `BuildContext` hashes those paths, without what `IgnoreRules` leave out.
/// - `CacheKeys` makes the layer cache of podman and buildah notice what it would miss.
///
/// Invariant: whatever is not understood counts as an input, or makes the inputs unknown. That may
/// run a builder in vain, but never skips one that has work to do.
///
/// Imports: `Daemon`, `ReleaseBundle`, `Base`. Never: the store, a builder.
enum Limits {
    /// Bytes of a file that are hashed at a time.
    static let hashBlock = 1 << 20
    /// Levels of directories in a context.
    static let depth = 256
    /// Hexadecimal digits of a cache key.
    static let keyDigits = 32
}
