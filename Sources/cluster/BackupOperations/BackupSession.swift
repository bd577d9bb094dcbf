package import Client
package import ClusterModel
package import EventLoop
package import UnitFiles
package import Volumes
package import Wire

/// Returns the next bytes of a stream, and none at its end.
package typealias ByteSource = () throws -> [UInt8]

/// The connections to the store and to the machines, which the calling program provides.
package protocol BackupSession {
    var loop: Loop { get }
    var retryPolicy: CallPolicy { get }

    func client() throws -> Client
    /// Sends a request and waits for the response. The error reads "cannot `what`: …".
    func call<Answer>(_ what: String, _ begin: (Client, @escaping Client.Then<Answer>) -> Void)
        throws -> Answer
    func readKey(_ key: [UInt8], _ what: String) throws -> KeyValue?
    /// Runs `body` on another thread, so that the connections stay alive.
    func blocking<Value>(_ body: @escaping () throws -> Value) throws -> Value

    /// Reads the units, machines, volumes, pushed images and projects.
    func volumeView() throws -> ClusterView
    func runBackupCommand(_ command: String, in unit: UnitName, on machine: String) throws
    /// `receive` gets an archive of each outermost volume, and no bytes at the end of each.
    func export(_ group: VolumeGroup, receive: ([UInt8]) throws -> Void) throws
    /// Asks the machine of the volumes, which may know more than the store.
    func lossHistory(of group: VolumeGroup) throws -> LossHistory
    /// Has a member serve an encoded `ResticDump`.
    func dumpOnMember(_ request: [UInt8]) throws -> ByteSource
}

extension BackupSession {
    func put(_ key: [UInt8], _ value: [UInt8], _ what: String) throws {
        let _: PutResponse = try call(what) {
            $0.put(PutRequest(key: key, value: value), retryPolicy, then: $1)
        }
    }
}
