internal import Daemon

/// How the scheduler runs itself and other programs outside its sandbox.
package enum SchedulerPrograms {
    /// By its name: the file may have been replaced, or be the multi-call binary that this name links to.
    package static var own: String { ProcessFacts.programDirectory + "martlet-scheduler" }

    /// The start of a command that runs a program as a unit of its own.
    package static func transient(_ description: String, _ properties: [String] = []) -> [String] {
        ["systemd-run", "--quiet", "--collect", "--description=\(description)"]
            + (["LogLevelMax=warning"] + properties).map { "--property=\($0)" }
    }
}
