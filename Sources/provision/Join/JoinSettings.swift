/// The cluster section of the cloud-config, checked.
package struct JoinSettings: Equatable, Sendable {
    package var role: MachineRole
    package var members: [ClusterMember]
    package var token: JoinToken
    package var storeOptions: [StoreOption]

    package init(
        role: String, members: [String], token: String, storeOptions: [String] = []
    ) throws(JoinFailure) {
        guard let known = MachineRole(rawValue: role) else {
            throw .refused("the role is '\(role)', and must be member or worker")
        }
        guard let parsed = JoinToken(token) else {
            throw .refused(
                "the token is not of the form martlet1.HASH.SECRET; copy it from the cloud-config "
                    + "that 'martlet cluster init' wrote")
        }
        self.role = known
        self.token = parsed
        self.members = try ClusterMember.list(members)
        self.storeOptions = try StoreOption.list(storeOptions)
    }
}
