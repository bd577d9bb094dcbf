package import Base
internal import UnitFiles
internal import UpdateEngine
internal import Volumes

extension ClusterView {
    package func volumes(_ page: Page) -> JSON {
        let copies = VolumeList(Array(volumeRecords.values), machines: updates.online).copies
        let found = copies.filter {
            page.matches([$0.volume.name, $0.namespace, $0.machine, $0.state.rawValue] + $0.units)
        }
        return page.json(found, \.json)
    }
}
