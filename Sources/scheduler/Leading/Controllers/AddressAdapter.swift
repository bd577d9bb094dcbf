internal import Base
internal import ClusterModel
internal import NetworkAllocation
internal import Records
internal import Scheduling
internal import Wire

/// Runs `NetworkAllocator`.
struct AddressAdapter: LeaderController {
    let subject = "the addresses of services"
    private var allocator = NetworkAllocator()

    func depends(on key: [UInt8], _ view: ClusterView) -> Bool {
        NetworkAllocator.depends(on: key, view)
    }

    mutating func decide(_ pass: inout Pass, as leadership: Leadership) -> [Write] {
        let request = allocator.transaction(for: pass.view, at: pass.time.now)
        return request.map { [Write(transaction: $0.shortened)] } ?? []
    }
}
