@testable import VolumeFiles

/// What must hold for any bytes that another machine sends during a copy; nil if it does.
func volumeViolation(_ bytes: [UInt8]) -> String? {
    if let manifest = Manifest(bytes), Manifest(manifest.encoded) != manifest {
        return "a manifest changes when it is encoded"
    }
    var (whole, split, decoder) = (Frames(), Frames(), Frames())
    if let frames = whole.add(bytes) {
        guard bytes.starts(with: frames.flatMap(Frames.encode)) else {
            return "the frames are not those that were sent"
        }
        guard bytes.flatMap({ split.add([$0]) ?? [] }) == frames else {
            return "the frames depend on how the bytes arrive"
        }
    }
    let decoded = Frames.encode(bytes).flatMap { decoder.add([$0]) ?? [] }
    return decoded == [bytes] ? nil : "a frame changes when it is encoded"
}
