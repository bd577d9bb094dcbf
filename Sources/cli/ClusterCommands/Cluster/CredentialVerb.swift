package import ArgumentParser
internal import Base
package import CommandBase
internal import EventLoop
internal import TLS

package struct ClusterCredentialVerb: Verb {
    package static let examples = [
        Example("Pack your own credentials", "martlet cluster credential"),
        Example(
            "Pack those of the user 'ci'",
            "martlet cluster credential --cert pki/client-ci.crt --key pki/client-ci.key"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "credential", "Print the credentials in use as one value for MARTLET_CREDENTIAL.",
            more: """
                The value has the store's addresses, the CA, the certificate and its private key. With \
                it, 'martlet' needs no file. Keep it secret. Print it again when the CA has been \
                rotated, or when all members that it lists have been replaced.
                """)
    }

    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard let files = try session.tlsFiles(),
            let own = try session.keyring()?.context.certifiedKey
        else {
            throw .failed(
                "there is no certificate to pack. Use --config, or --ca, --cert and --key")
        }
        let credential = PackedCredential(
            store: try session.hosts().map(\.description).joined(separator: ","),
            ca: try files.authorities().flatMap(\.pem), certificate: own.chain.flatMap(\.pem),
            key: own.key.pem)
        session.print(
            Rendering.object([("credential", .string(credential.text))]), or: credential.text)
    }
}
