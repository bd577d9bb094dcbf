import TLS
import Testing

@Suite struct EnvelopeTests {
    @Test func damageAndAWrongKeyNeverGiveOtherBytes() {
        let (key, plain) = (Secret.random(count: 32), Array("line\nline\r\n".utf8))
        let sealed = Envelope.seal(plain, key: key)
        #expect(Envelope.open(sealed, key: key) == plain && !sealed.contains(plain))
        #expect(Envelope.open(sealed, key: Secret.random(count: 32)) == nil)
        for index in sealed.indices {
            var changed = sealed
            changed[index] ^= 1
            #expect([nil, plain].contains(Envelope.open(changed, key: key)))
            #expect(Envelope.open(Array(sealed[..<index]), key: key) == nil)
        }
    }
}
