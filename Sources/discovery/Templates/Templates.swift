/// The template language: Go's text/template with confd's functions.
///
/// - `Template` is parsed once and rendered many times, as in `{{getv "/key"}}`.
/// - `TemplateData` is a snapshot of keys, services and the host.
/// - Functions/ has the functions, and Formatting/ prints values as Go's `fmt` and `time` do.
/// - `Difference` produces a unified diff of a file.
/// - `RenderSchedule` debounces changes and backs off after failures.
///
/// Invariants:
/// - The same template and data produce the same bytes.
/// - Every error, such as a missing key, names its file and line, and there is no partial output.
/// - Work and output are bounded for any template.
///
/// Imports: `Catalog`, `Wire`, `Base`. Never: files, clocks, processes, the store.
internal import Catalog
