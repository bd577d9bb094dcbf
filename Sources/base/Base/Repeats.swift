extension Array where Element: Hashable {
    /// In the order of their first occurrence.
    package var withoutRepeats: [Element] {
        var seen: Set<Element> = []
        return filter { seen.insert($0).inserted }
    }
}
