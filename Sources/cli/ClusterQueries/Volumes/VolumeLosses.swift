internal import Base
internal import ClusterModel
package import CommandBase
internal import Tickets
internal import VolumeFiles
package import Volumes
internal import Wire

extension VolumeClient {
    /// A scheduler of an earlier release takes no census, and calls the request a usage error.
    private static let usageErrors: [UInt32] = [2, 64]

    /// It has the machine take a census, so it covers an export that has just ended.
    package func lossHistory(of group: VolumeGroup) throws(CommandError) -> LossHistory {
        var output: [UInt8] = []
        let arguments = VolumeHelper.arguments(.census, VolumeTask(data: group.data))
        let exit = try MachineShell(group.machine, view, session).run(
            ["martlet-scheduler"] + arguments
        ) {
            output += $0
            return true
        }
        guard exit.code == 0 || VolumeClient.usageErrors.contains(exit.code) else {
            throw .failed("on '\(group.machine)': \(exit.message)")
        }
        let starts = VolumeTaskReport(stored: output)?.freshStarts ?? []
        let transfers = try VolumeClient(session, for: group.data.name).view.volumeTransfers
        return LossHistory(of: group.data, transfers, found: group.losses(from: starts))
    }
}
