import Base
import Ingress
import ServiceRegistration
import Testing
import Wire

struct PasswordSecretsTests {
    private let login = Array("me:one".utf8)

    @Test func oneThatDoesNotArriveIsReportedAfterTwentySeconds() {
        var secrets = PasswordSecrets()
        secrets.follow(["staff"], at: .zero)
        secrets.follow(["staff"], at: .zero + .seconds(15))
        #expect(secrets.passwords(at: .zero + .seconds(20)).isEmpty)
        let late = Instant.zero + .seconds(21)
        #expect(
            secrets.passwords(at: late) == ["staff": .unusable("cannot be read from the store")])
        secrets.set("staff", login)
        #expect(secrets.passwords(at: late) == ["staff": Passwords(login)])
    }

    @Test func aStartWithoutTheStoreHasOnlyThoseThatWereStillInUse() {
        var secrets = PasswordSecrets()
        for name in ["staff", "deleted", "unused"] { secrets.set(name, login) }
        secrets.set("deleted", nil)
        secrets.follow(["staff", "deleted", "unread"], at: .zero)
        var restarted = PasswordSecrets()
        restarted.restore(secrets.saved)
        restarted.follow(["staff"], at: .zero)
        #expect(secrets.saved.records.map(\.key) == [Array("staff".utf8)])
        #expect(restarted.passwords(at: .zero + .seconds(99)) == ["staff": Passwords(login)])
    }
}
