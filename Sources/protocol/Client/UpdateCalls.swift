package import Base
package import Wire

/// The calls of martlet-update; see proto/update.proto.
extension MachineLine {
    package func updateStatus(within span: Instant.Span, then: @escaping Then<UpdateStatusResponse>)
    {
        ask(.updateStatus, UpdateStatusRequest(), span, then)
    }

    package func install(
        _ part: UpdateInstallRequest, within span: Instant.Span,
        then: @escaping Then<UpdateStatusResponse>
    ) {
        ask(.updateInstall, part, span, then)
    }

    package func reboot(within span: Instant.Span, then: @escaping Then<UpdateStatusResponse>) {
        ask(.updateReboot, UpdateRebootRequest(), span, then)
    }

    package func rollback(within span: Instant.Span, then: @escaping Then<UpdateStatusResponse>) {
        ask(.updateRollback, UpdateRollbackRequest(), span, then)
    }
}
