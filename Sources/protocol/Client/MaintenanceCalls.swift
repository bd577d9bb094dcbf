internal import Base
package import EventLoop
package import Wire

/// Calls about how well a store is.
extension Client {
    @discardableResult
    package func alarms(
        _ policy: CallPolicy = .init(), then: @escaping Then<AlarmsResponse>
    ) -> RetriedCall {
        call(.alarms, .read, AlarmsRequest(), policy, then)
    }

    /// Twice is as good as once.
    @discardableResult
    package func clearAlarm(
        _ kind: AlarmKind, _ member: UInt64, _ policy: CallPolicy = .init(),
        then: @escaping Then<AlarmsResponse>
    ) -> RetriedCall {
        let request = AlarmsRequest(action: .clear, kind: kind, member: member)
        return call(.alarms, .repeatable, request, policy, then)
    }

    /// Of the member at `address`, or of any.
    @discardableResult
    package func digest(
        _ request: DigestRequest, of address: Address?, _ policy: CallPolicy = .init(),
        then: @escaping Then<DigestResponse>
    ) -> RetriedCall {
        call(.digest, .read, request, policy, only: address, then)
    }

    @discardableResult
    package func scrub(
        _ request: ScrubRequest, of address: Address?, _ policy: CallPolicy = .init(),
        then: @escaping Then<ScrubResponse>
    ) -> RetriedCall {
        call(.scrub, .repeatable, request, policy, only: address, then)
    }
}
