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

    package func reboot(within span: Instant.Span, then: @escaping Then<UpdateStatusResponse>) {
        send(.updateReboot, UpdateRebootRequest(), span, then)
    }

    package func rollback(within span: Instant.Span, then: @escaping Then<UpdateStatusResponse>) {
        send(.updateRollback, UpdateRollbackRequest(), span, then)
    }
}
