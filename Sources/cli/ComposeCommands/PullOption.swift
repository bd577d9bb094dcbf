package import ArgumentParser
internal import Base
internal import CommandBase
internal import Compose
internal import UnitFiles

/// `--pull` of `up` and `run`.
package struct PullOption: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "'always' takes the images that the tags have now; 'missing' and 'never' do not. "
                + "Default: each service's pull_policy.", valueName: "policy"))
    package var pull: String?

    package init() {}

    func policy() throws(CommandError) -> PullPolicy? {
        guard let pull, pull != "policy" else { return nil }
        guard let policy = PullPolicy(pull) else {
            throw .usage("invalid --pull '\(pull.printable)': expected always, missing or never")
        }
        return policy
    }
}
