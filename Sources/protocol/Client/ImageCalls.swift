package import Base
package import Wire

/// The calls for the blobs of pushed images; see proto/image.proto.
extension MachineConnection {
    package func uploadBlob(
        _ part: ImageUploadRequest, within span: Instant.Span,
        then: @escaping Then<ImageUploadResponse>
    ) {
        send(.imageUpload, part, span, then)
    }

    package func fetchBlob(
        _ request: ImageFetchRequest, within span: Instant.Span,
        then: @escaping Then<ImageFetchResponse>
    ) {
        send(.imageFetch, request, span, then)
    }
}
