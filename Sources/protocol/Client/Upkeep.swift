internal import Base
package import EventLoop
package import Wire

/// Calls about how well a store is.
extension Client {
    @discardableResult
    package func alarms(
        _ policy: Patience = .init(), then: @escaping Then<AlarmsResponse>
    ) -> Errand {
        call(.alarms, .read, AlarmsRequest(), policy, then)
    }

    /// Twice is as good as once.
    @discardableResult
    package func clearAlarm(
        _ kind: AlarmKind, _ member: UInt64, _ policy: Patience = .init(),
        then: @escaping Then<AlarmsResponse>
    ) -> Errand {
        let request = AlarmsRequest(action: .clear, kind: kind, member: member)
        return call(.alarms, .repeatable, request, policy, then)
    }

    /// Of the member at `address`, or of any.
    @discardableResult
    package func digest(
        _ request: DigestRequest, of address: Address?, _ policy: Patience = .init(),
        then: @escaping Then<DigestResponse>
    ) -> Errand {
        call(.digest, .read, request, policy, only: address, then)
    }

    @discardableResult
    package func scrub(
        _ request: ScrubRequest, of address: Address?, _ policy: Patience = .init(),
        then: @escaping Then<ScrubResponse>
    ) -> Errand {
        call(.scrub, .repeatable, request, policy, only: address, then)
    }
}
