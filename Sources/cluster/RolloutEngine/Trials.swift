internal import ClusterModel
internal import Placement
internal import Wire

extension Rehearsal {
    /// One trial for each application at most, and none for those in `skipped`: the first of its
    /// choices that the scheduler would start.
    mutating func startTrials(_ choices: [[RolloutTrial]], skipped: Set<String>, mayMove: Bool)
        -> [RolloutTrial]
    {
        var (trials, counts, taken) = ([RolloutTrial](), [String: Int](), skipped)
        for trial in choices.joined()
        where !taken.contains(trial.unit.application)
            && counts[trial.machine, default: 0] < RolloutLimits.trials
            && startTrial(of: trial.unit, on: trial.machine, mayMove: mayMove)
        {
            trials.append(trial)
            counts[trial.machine, default: 0] += 1
            taken.insert(trial.unit.application)
        }
        return trials
    }
}
