/// A number with its noun, as in "1 key" and "2 keys". `plural` is for irregular nouns.
package func counted(_ count: some BinaryInteger, _ noun: String, _ plural: String? = nil) -> String
{
    "\(count) " + (count == 1 ? noun : plural ?? noun + "s")
}
