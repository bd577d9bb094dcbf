package import Base
internal import ClusterModel
internal import UnitFiles
internal import Volumes

extension DashboardView {
    package func volumes(_ page: Page) -> JSON {
        let copies = VolumeList(
            cluster.volumes ?? [], machines: cluster.machines, transfers: cluster.volumeTransfers
        ).copies
        let found = copies.filter {
            page.matches([$0.volume.name, $0.namespace, $0.machine, $0.state.rawValue] + $0.units)
        }
        return page.json(found, \.json)
    }
}
