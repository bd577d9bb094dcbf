import Base
import Testing

@Suite struct URLTextTests {
    @Test(arguments: [
        ("", ""), ("https://host:1/a/b", "https://host:1/a/b"), ("file:///a", "file:///a"),
        ("https://host/a?sig=secret#secret", "https://host/a"),
        ("http://user:secret@[::1]:8/a?secret", "http://[::1]:8/a"),
        ("user:secret@host:3128", "host:3128"), ("http://user:se@cr/et@host/", "http://host/"),
        ("http://user:secret#@host", "http://..."), ("http://user:sec?ret@host", "http://..."),
        ("http://host/?mail=a@secret", "http://..."),
    ])
    func secretsAreLeftOut(url: String, shown: String) {
        #expect(URLText.redacted(url) == shown)
    }
}
