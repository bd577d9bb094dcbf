/// Keeps local files up to date from templates and cluster data, like confd.
///
/// - `TemplateResource`: one .conf file, or one of confd's .toml files, which names a template,
///   keys, a target and commands. `ResourceDirectory` finds them.
/// - `TemplateDataSource`: watches the keys and services of a resource.
/// - `HostReader`: the environment, the time, and the lookups that a template asks for.
/// - `FileUpdater`: renders one file, checks it, installs it and runs the reload command.
/// - `TargetFile`: the rendered file, with its owner, its mode and its reload marker.
///
/// Invariants:
/// - If rendering, writing or the check fails, the old file stays, and the error is logged once.
/// - Nothing is written before all data is loaded, or if the file is already up to date.
/// - A pending reload survives a restart: a marker file next to the target records it.
///
/// Imports: `Templates`, `Catalog`, `ServiceRegistration`, `DNS`, `CDNS`, `TOML`, `Client`, `Daemon`,
/// `EventLoop`, `Wire`, `Base`, the C library. Never: the template language, HTTP.
internal import Templates
