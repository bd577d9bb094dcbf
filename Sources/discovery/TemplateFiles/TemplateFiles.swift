/// Keeps local files up to date from templates and cluster data, like confd.
///
/// - `TemplateResource`: one configuration file, which names a template, keys, a target and
///   commands.
/// - `TemplateDataSource`: watches the keys and services of a resource.
/// - `FileUpdater`: renders one file, checks it, installs it and runs the reload command.
/// - `TargetFile`: replaces a file atomically.
///
/// Invariants:
/// - If rendering, writing or the check fails, the old file stays, and the error is logged once.
/// - Nothing is written before all data is loaded, or if the file is already up to date.
/// - A pending reload survives a restart: a marker file next to the target records it.
///
/// Imports: `Templates`, `Catalog`, `Client`, `Daemon`, `EventLoop`, `Wire`, `Base`, the C library.
/// Never: the template language, HTTP.
internal import Templates
