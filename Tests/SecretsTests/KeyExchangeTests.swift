import Passwords
import Secrets
import Testing
import Wire

@Suite struct KeyExchangeTests {
    private let voters: [UInt64] = [0, 1, 2]

    /// Delivers a report and all responses to it. Received keys become durable at once.
    private func talk(_ members: inout [KeyExchange], from: Int, to: Int) throws {
        var (sender, receiver) = (from, to)
        var next: SecretsKeyExchange? = members[from].report(to: UInt64(to))
        while let message = next {
            let keys = try SecretsKeyring(rawKeys: message.keys)
            members[receiver].keyring = try members[receiver].keyring.adding(keys)
            next = members[receiver].receive(message, from: UInt64(sender))
            swap(&sender, &receiver)
        }
    }

    @Test func aKeyIsGeneratedOnlyWhenAMajorityHasNone() throws {
        var members = voters.map(KeyExchange.init)
        #expect(!members[0].needsNewKey(voters: voters))
        try talk(&members, from: 0, to: 1)
        #expect(members[0].needsNewKey(voters: voters))
        _ = members[0].receive(SecretsKeyExchange(held: [7]), from: 2)
        #expect(!members[0].needsNewKey(voters: voters))
    }

    @Test func aKeyIsUsedOnlyWhenAMajorityOfVotersHasIt() throws {
        var members = (voters + [3]).map(KeyExchange.init)
        members[0].keyring = SecretsKeyring(key(1))
        #expect(members[0].activeKey(voters: [0]) == key(1))
        try talk(&members, from: 3, to: 0)
        #expect(members[3].keyring == members[0].keyring)
        #expect(members[0].activeKey(voters: voters) == nil)
        try talk(&members, from: 1, to: 0)
        try talk(&members, from: 1, to: 0)
        #expect(members[0].activeKey(voters: voters) == key(1))
    }

    @Test func membersWithDifferentKeysEndWithAllOfThem() throws {
        var members = voters.map(KeyExchange.init)
        for place in members.indices { members[place].keyring = SecretsKeyring(key(UInt8(place))) }
        for _ in 0..<2 {
            for (from, to) in [(0, 1), (1, 2), (2, 0)] { try talk(&members, from: from, to: to) }
        }
        #expect(members.allSatisfy { $0.keyring.keys.count == 3 })
        #expect(members[0].agrees(with: 1) && members[0].agrees(with: 2))
        #expect(members[0].report(to: 1).keys.isEmpty)
    }
}
