package import Base
package import Client
package import ClusterModel
internal import Daemon
internal import EventLoop
internal import Glibc
package import UserOperations
package import Wire

/// Sends a local file to a machine in parts, for its passive slot or for its cache.
package final class BundleUpload {
    package let path: String
    package let size: Int64
    /// The bytes that the current machine has accepted.
    package private(set) var sent: Int64 = 0
    private let file: FileDescriptor
    private let installs: Bool
    private let allowsDowngrade: Bool

    package init(_ path: String, installs: Bool, allowsDowngrade: Bool = false) throws(RequestError)
    {
        file = try BundleFile.open(path)
        var status = stat()
        guard unsafe fstat(file.raw, &status) == 0, status.st_mode & S_IFMT == S_IFREG else {
            throw .failed("cannot install '\(path)': it is not a regular file")
        }
        (self.path, size) = (path, Int64(status.st_size))
        (self.installs, self.allowsDowngrade) = (installs, allowsDowngrade)
    }

    /// Sends to one machine at a time. The error has only the reason.
    package func send(
        to target: UpdateTarget, through client: Client, partTimeout: Instant.Span,
        then: @escaping Completion<UpdateStatusResponse>
    ) {
        guard let address = target.address else { return then(.failure(UpdateTarget.offline)) }
        let connection = client.machine(at: address)
        sent = 0
        lseek(file.raw, 0, SEEK_SET)
        sendRest(to: target, connection, partTimeout) { result in
            client.loop.nextTurn {
                connection.close()
                then(result)
            }
        }
    }

    private func sendRest(
        to target: UpdateTarget, _ connection: MachineConnection, _ timeout: Instant.Span,
        then: @escaping Completion<UpdateStatusResponse>
    ) {
        let bytes: [UInt8]
        do { bytes = try readPart() } catch { return then(.failure(.request(error))) }
        let part = UpdateInstallRequest(
            offset: UInt64(sent), bytes: bytes, size: UInt64(size), allowDowngrade: allowsDowngrade)
        (installs ? connection.install : connection.upload)(part, timeout) { [self] result in
            guard case .success = result else { return then(result.mapError(target.error)) }
            sent += Int64(bytes.count)
            guard sent < size else { return then(result.mapError(target.error)) }
            sendRest(to: target, connection, timeout, then: then)
        }
    }

    private func readPart() throws(RequestError) -> [UInt8] {
        guard sent < size else { return [] }
        let bytes: [UInt8]
        do { bytes = try file.read(limit: min(UpdateLimits.part, Int(size - sent))) } catch {
            throw .failed("cannot read the file: \(error)")
        }
        guard !bytes.isEmpty else { throw .failed("the file shrank while it was read") }
        return bytes
    }
}
