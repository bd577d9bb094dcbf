internal import CTLS

/// Bytes that are encrypted with AES-256-GCM, in the form that `openssl cms -decrypt -secretkey` opens.
package enum Envelope {
    package static func seal(_ plain: [UInt8], key: [UInt8]) -> [UInt8] {
        guard let sealed = unsafe convert(plain, key, ctls_cms_encrypt) else {
            preconditionFailure("encryption fails only without memory")
        }
        return sealed
    }

    /// Nil if the bytes are damaged, or are for another key.
    package static func open(_ sealed: [UInt8], key: [UInt8]) -> [UInt8]? {
        unsafe convert(sealed, key, ctls_cms_decrypt)
    }

    private static func convert(
        _ bytes: [UInt8], _ key: [UInt8],
        _ function: (OpaquePointer?, OpaquePointer?, UnsafePointer<UInt8>?) -> Int32
    ) -> [UInt8]? {
        precondition(
            key.count == 32 && bytes.count < Int32.max / 2,
            "an envelope is small, and has a full key")
        return unsafe bytes.withUnsafeBytes { bytes in
            let input = unsafe BIO_new_mem_buf(bytes.baseAddress, Int32(bytes.count))
            let output = unsafe BIO_new(BIO_s_mem())
            defer { unsafe _ = (BIO_free(input), BIO_free(output)) }
            guard unsafe function(input, output, key) == 1 else { return nil }
            let size = unsafe BIO_ctrl_pending(output)
            return unsafe [UInt8](unsafeUninitializedCapacity: size) { buffer, count in
                count = max(0, Int(unsafe BIO_read(output, buffer.baseAddress, Int32(size))))
            }
        }
    }
}
