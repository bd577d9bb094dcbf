import Base
import Testing

@Suite struct SuggestionTests {
    @Test(
        arguments: [
            ("satus", "status"), ("stauts", "status"), ("pt", "put"), ("sotre", "store"),
            ("stor", "store"), ("stores", "store"), ("sta", "status"), ("st", nil),
            ("watchh", "watch"), ("rangee", "range"), ("frobnicate", nil), ("", nil),
            (String(repeating: "x", count: Suggestion.longest + 1), nil),
        ] as [(String, String?)])
    func theNearestWordIsOffered(word: String, meant: String?) {
        let words = ["status", "store", "put", "range", "watch", "lease"]
        #expect(Suggestion.nearest(to: word, among: words) == meant)
    }

    @Test(arguments: [
        ("", "", 0), ("a", "", 1), ("", "ab", 2), ("ab", "ba", 1), ("abc", "abd", 1),
        ("kitten", "sitting", 3), ("ca", "abc", 3), ("put", "get", 2), ("watch", "wacth", 1),
    ])
    func lettersAreCounted(left: String, right: String, distance: Int) {
        #expect(Suggestion.distance(left, right) == distance)
        #expect(Suggestion.distance(right, left) == distance)
    }
}
