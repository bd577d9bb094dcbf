import Base
import Compat
import Testing

@Suite struct RuntimeConfigTests {
    private func config(_ text: String) throws -> RuntimeConfig {
        RuntimeConfig(try JSON(parsing: Array(text.utf8)))
    }

    @Test(arguments: [("/app", true), ("/database", true), ("/", false), ("/data/a", false)])
    func aDirectoryIsCreatedOutsideOfMounts(directory: String, isCreated: Bool) throws {
        let mounts = #"[{"destination":"/data"},{"destination":"/app/cache"}]"#
        let found = try config(#"{"process":{"cwd":"\#(directory)"},"mounts":\#(mounts)}"#)
        #expect(found.directoryToCreate == (isCreated ? directory : nil))
    }

    private static let tmpfs = #"{"destination":"/tmp","options":["tmpcopyup"]}"#
    private static let own = #"{"destination":"/run","options":["noexec"]}"#

    @Test(arguments: [
        (
            #"{"process":{"args":["container=podman"],"env":["container=podman","container=oci"]}}"#,
            #"{"process":{"args":["container=podman"],"env":["container=oci"]}}"#
        ),
        (
            #"{"process":{"capabilities":{"bounding":["A"],"inheritable":["A"],"ambient":["A"]}}}"#,
            #"{"process":{"capabilities":{"bounding":["A"],"inheritable":[],"ambient":[]}}}"#
        ),
        (
            #"{"root":{"readonly":true},"mounts":[\#(tmpfs),\#(own)]}"#,
            #"{"root":{"readonly":true},"mounts":[\#(own)]}"#
        ),
        (
            #"{"process":{"user":{"gid":0,"additionalGids":[10]}}}"#,
            #"{"process":{"user":{"gid":0,"additionalGids":[0,10]}}}"#
        ),
        (#"{"root":{},"mounts":[\#(tmpfs)]}"#, nil),
        (#"{"process":{"rlimits":[{"hard":18446744073709551615}]}}"#, nil),
    ])
    func onlyTheDifferencesAreChanged(text: String, result: String?) throws {
        #expect(try config(text).adjusted.line == result ?? text)
    }
}
