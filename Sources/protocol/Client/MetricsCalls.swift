internal import Base
package import EventLoop
package import Wire

/// What one member has seen. Each call asks the member at `address`, or any.
extension Client {
    @discardableResult
    package func metrics(
        of address: Address? = nil, _ policy: CallPolicy = .init(),
        then: @escaping Then<MetricsResponse>
    ) -> RetriedCall {
        call(.metrics, .read, MetricsRequest(), policy, only: address, then)
    }

    @discardableResult
    package func slowOperations(
        of address: Address? = nil, _ policy: CallPolicy = .init(),
        then: @escaping Then<SlowOperationsResponse>
    ) -> RetriedCall {
        call(.slowOperations, .read, SlowOperationsRequest(), policy, only: address, then)
    }

    /// `onPart` gets the parts in order; `then` what the whole must come to. A connection that is lost on
    /// the way ends it: another member has another recording.
    @discardableResult
    package func recording(
        of address: Address? = nil, _ policy: CallPolicy = .init(),
        onPart: @escaping (RecordingResponse) -> Void, then: @escaping Then<RecordingResponse>
    ) -> RetriedCall {
        let body = RecordingRequest().encoded
        let operation = RetriedCall(
            self, .recording, .write, policy, only: address, isStream: true,
            encode: { $0 += body },
            onPart: { body, _ in
                do throws(MessageFault) {
                    onPart(try RecordingResponse(decoding: body))
                } catch {
                    // The checksum at the end will not fit.
                }
            }, then: { outcome, address in then(Client.read(outcome, address)) })
        operation.size = body.count
        start(operation)
        return operation
    }
}
