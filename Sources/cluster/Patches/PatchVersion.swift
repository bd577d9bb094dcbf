/// A version as BASE-0.NUMBER, like Debian's uploads that are not the maintainer's. It comes after
/// its base, and before any version that an operator would choose next, such as BASE-1 or BASE.1.
package struct PatchVersion: Equatable, Sendable, CustomStringConvertible {
    package let base: String
    /// 0 for the base itself.
    package var number: Int

    package init(_ version: String) {
        let digits = version.reversed().prefix(while: \.isNumber).count
        let rest = version.dropLast(digits)
        guard rest.hasSuffix("-0."), let number = UInt32(version.suffix(digits)), number > 0 else {
            (base, number) = (version, 0)
            return
        }
        (base, self.number) = (String(rest.dropLast(3)), Int(number))
    }

    package var description: String { number == 0 ? base : "\(base)-0.\(number)" }
}
