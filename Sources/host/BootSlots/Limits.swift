enum Limits {
    /// How often the boot loader tries a new release. More than once, because a power cut costs a try.
    static let tries = 3
    /// Rounds of health checks in a row that confirm a boot. One could pass between two crashes.
    static let healthyRounds = 3
    /// Bytes of the owner's kernel arguments. The kernel takes 2,047 in all.
    static let addedArguments = 1_024
    static let sector = 512
}
