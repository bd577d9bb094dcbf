import Base
import Testing
import UpdateEngine
import Wire

@Suite struct TransferMessageTests {
    @Test(arguments: [
        ("HTTP status 404", "http://ops:4711@proxy", "HTTP status 404"),
        (
            "Could not resolve proxy: proxy", "http://ops:4711@proxy",
            "Could not resolve proxy: proxy"
        ),
        ("Unsupported proxy syntax in 'ops:a' 4711#@proxy': Bad", "", "the proxy's URL is invalid"),
        ("Could not resolve proxy: x4711", "http://ops:a@x4711#@proxy", "cannot reach"),
        ("Failed to connect to ops port 4711", "ops:4711/@proxy", "cannot reach"),
        ("no redirect to 'ftp://b/c?4711': refused", "", "no redirect to 'ftp://b/c': refused"),
    ])
    func aMessageHoldsNoSecret(reason: String, proxy: String, start: String) {
        let text = TransferMessage.failure(
            reason, url: "https://me:4711@host/a?sig=4711", proxies: [proxy])
        #expect(text.hasPrefix("https://host/a: " + start) && !text.contains("4711"))
    }

    @Test func theMessagesOfAnEarlierReleaseAreRedacted() {
        let text = "http://host/a?sig=4711: HTTP status 403"
        let old = UpdateJournal(
            failure: UpdateFailure(reason: text), history: [UpdateEvent(text: text)])
        let journal = UpdateAgent(
            UpdatePolicy(), journal: old, isInterrupted: false, seed: 1, at: .zero
        ).journal
        #expect(journal.history.map(\.text) == ["http://host/a: HTTP status 403"])
        #expect(journal.failure?.reason == journal.history[0].text)
    }
}
