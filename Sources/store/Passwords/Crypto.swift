internal import Base
internal import CTLS

/// The few calls of libcrypto that are needed here.
enum Crypto {
    static func random(_ count: Int) -> [UInt8]? {
        var bytes = [UInt8](repeating: 0, count: count)
        let status = unsafe bytes.withUnsafeMutableBufferPointer {
            unsafe RAND_bytes($0.baseAddress, Int32(count))
        }
        return status == 1 ? bytes : nil
    }

    static func derive(
        _ password: [UInt8], _ salt: [UInt8], _ cost: Verifier.Cost, count: Int = Limits.hash
    ) -> [UInt8]? {
        var hash = [UInt8](repeating: 0, count: count)
        let status = unsafe password.withUnsafeBytes { password in
            unsafe hash.withUnsafeMutableBufferPointer { hash in
                unsafe EVP_PBE_scrypt(
                    password.baseAddress?.assumingMemoryBound(to: CChar.self), password.count,
                    salt, salt.count, 1 << UInt64(cost.logN), UInt64(cost.r), UInt64(cost.p),
                    Limits.memory, hash.baseAddress, hash.count)
            }
        }
        return status == 1 ? hash : nil
    }

    /// In a time that does not tell where they differ.
    static func equal(_ left: [UInt8], _ right: [UInt8]) -> Bool {
        guard left.count == right.count else { return false }
        return unsafe CRYPTO_memcmp(left, right, left.count) == 0
    }
}

/// AES-256-GCM.
extension Crypto {
    /// The content made unreadable, and behind it the tag.
    static func seal(_ content: Bytes, key: [UInt8], nonce: [UInt8]) -> [UInt8] {
        let context = unsafe EVP_CIPHER_CTX_new()
        defer { unsafe EVP_CIPHER_CTX_free(context) }
        var sealed = [UInt8](repeating: 0, count: content.count + Limits.tag)
        let isDone = unsafe sealed.withUnsafeMutableBufferPointer { sealed in
            unsafe content.withUnsafeBufferPointer { content in
                var length: Int32 = 0
                let tag = unsafe sealed.baseAddress! + content.count
                return unsafe EVP_EncryptInit_ex(context, EVP_aes_256_gcm(), nil, key, nonce) == 1
                    && EVP_EncryptUpdate(
                        context, sealed.baseAddress, &length, content.baseAddress,
                        Int32(content.count)) == 1
                    && EVP_EncryptFinal_ex(context, tag, &length) == 1
                    && EVP_CIPHER_CTX_ctrl(
                        context, EVP_CTRL_AEAD_GET_TAG, Int32(Limits.tag), tag) == 1
            }
        }
        precondition(isDone, "libcrypto has AES-256-GCM, and memory for it")
        return sealed
    }

    /// The content again; nil when anything of it is not as it was.
    static func open(_ sealed: Bytes, key: [UInt8], nonce: [UInt8]) -> [UInt8]? {
        let context = unsafe EVP_CIPHER_CTX_new()
        defer { unsafe EVP_CIPHER_CTX_free(context) }
        let count = sealed.count - Limits.tag
        var content = [UInt8](repeating: 0, count: count)
        var tag = sealed.extracting(count...).array
        let isWhole = unsafe content.withUnsafeMutableBufferPointer { content in
            unsafe sealed.withUnsafeBufferPointer { sealed in
                var length: Int32 = 0
                return unsafe EVP_DecryptInit_ex(context, EVP_aes_256_gcm(), nil, key, nonce) == 1
                    && EVP_DecryptUpdate(
                        context, content.baseAddress, &length, sealed.baseAddress, Int32(count))
                        == 1
                    && EVP_CIPHER_CTX_ctrl(
                        context, EVP_CTRL_AEAD_SET_TAG, Int32(Limits.tag), &tag) == 1
                    && EVP_DecryptFinal_ex(context, content.baseAddress! + count, &length) == 1
            }
        }
        return isWhole ? content : nil
    }
}
