/// The state of a machine that has learnt of its removal from the cluster. Only a reset ends it.
package enum RemovedMachine {
    /// While this file exists, systemd starts neither the store, the scheduler nor the ingress.
    package static let marker = "/var/lib/martlet/provision/removed"
    /// Its content on a machine that was told to leave. Otherwise it is empty.
    package static let retired = Array("retired\n".utf8)

    /// The change that a machine reports when it has retired.
    package static let erasure = "erase the cluster's keys, its store and the data that has moved"

    package static let retirementNotice =
        "this machine was removed from the cluster, and has erased its keys. To bring it back, run "
        + "'martlet machine add' with the cluster's folder"
    package static let notice =
        "this machine was removed from the cluster, and runs none of its units. Its volumes are "
        + "still in /var/lib/containers/storage/volumes, and its units' state directories in "
        + "/var/lib. To join again, run 'martlet machine reset --local'"
}
