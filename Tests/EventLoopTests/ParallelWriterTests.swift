import Base
import EventLoop
import Testing

/// Output of so many streams that two threads write it.
@Suite struct CrowdTests {
    @Test func everyoneIsToldAllInOrder() throws {
        let loop = Loop()
        var heard: [[UInt8]] = []
        var speakers: [EventLoop.Stream] = []
        for place in 0..<EventLoop.Limits.parallelWriteStreams + 10 {
            let (speaker, listener) = try Stream.pair(on: loop)
            heard.append([])
            listener.onRead = {
                heard[place].append($0)
                return $0.count
            }
            listener.resumeReading()
            speakers.append(speaker)
        }
        // More than the kernel takes at once, and something that must come after it.
        let words = (0..<3).map { [UInt8](repeating: $0, count: 1 << 18) }
        for part in words {
            for speaker in speakers { speaker.send(part.span) }
            loop.poll()
        }
        let held = loop.run(for: .seconds(30)) { heard.allSatisfy { $0.count == 3 << 18 } }
        #expect(held && heard.allSatisfy { $0 == words.flatMap(\.self) })
        loop.stop()
        loop.run()
        #expect(loop.openHandles == 0)
    }
}
