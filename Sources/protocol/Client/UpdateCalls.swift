package import Base
package import Wire

/// The calls of martlet-update; see proto/update.proto.
extension MachineConnection {
    package func updateStatus(within span: Instant.Span, then: @escaping Then<UpdateStatusResponse>)
    {
        send(.updateStatus, UpdateStatusRequest(), span, then)
    }

    package func install(
        _ part: UpdateInstallRequest, within span: Instant.Span,
        then: @escaping Then<UpdateStatusResponse>
    ) {
        send(.updateInstall, part, span, then)
    }

    package func upload(
        _ part: UpdateInstallRequest, within span: Instant.Span,
        then: @escaping Then<UpdateStatusResponse>
    ) {
        send(.updateUpload, part, span, then)
    }

    package func reboot(
        _ request: UpdateRebootRequest, within span: Instant.Span,
        then: @escaping Then<UpdateStatusResponse>
    ) {
        send(.updateReboot, request, span, then)
    }

    package func check(within span: Instant.Span, then: @escaping Then<UpdateStatusResponse>) {
        send(.updateCheck, UpdateCheckRequest(), span, then)
    }

    package func hold(
        _ request: UpdateHoldRequest, within span: Instant.Span,
        then: @escaping Then<UpdateStatusResponse>
    ) {
        send(.updateHold, request, span, then)
    }

    package func fetch(
        _ request: UpdateFetchRequest, within span: Instant.Span,
        then: @escaping Then<UpdateFetchResponse>
    ) {
        send(.updateFetch, request, span, then)
    }

    package func probe(
        _ request: UpdateProbeRequest, within span: Instant.Span,
        then: @escaping Then<UpdateProbeResponse>
    ) {
        send(.updateProbe, request, span, then)
    }

    package func rollback(within span: Instant.Span, then: @escaping Then<UpdateStatusResponse>) {
        send(.updateRollback, UpdateRollbackRequest(), span, then)
    }
}
