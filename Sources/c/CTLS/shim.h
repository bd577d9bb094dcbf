// OpenSSL 3, with function wrappers for the macros that Swift cannot import.
#ifndef CTLS_SHIM_H
#define CTLS_SHIM_H

#include <openssl/bio.h>
#include <openssl/cms.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/rand.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

static inline void ctls_only_1_3(SSL_CTX *context) {
    SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
    SSL_CTX_set_max_proto_version(context, TLS1_3_VERSION);
}

static inline void ctls_set_options(SSL_CTX *context) {
    SSL_CTX_set_options(context, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION);
    SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);
}

static inline void ctls_no_auto_chain(SSL_CTX *context) {
    SSL_CTX_set_mode(context, SSL_MODE_NO_AUTO_CHAIN);
}

static inline long ctls_add_chain(SSL_CTX *context, X509 *certificate) {
    return SSL_CTX_add1_chain_cert(context, certificate);
}

static inline long ctls_set_groups(SSL_CTX *context, const char *groups) {
    return SSL_CTX_set1_groups_list(context, groups);
}

static inline long ctls_set_server_name(SSL *session, const char *name) {
    return SSL_set_tlsext_host_name(session, name);
}

// Encrypts `in` as CMS authenticated data (RFC 5083), for a key of 32 bytes. Returns 1 on success.
static inline int ctls_cms_encrypt(BIO *in, BIO *out, const unsigned char *key) {
    CMS_ContentInfo *cms = CMS_encrypt(NULL, NULL, EVP_aes_256_gcm(), CMS_BINARY | CMS_PARTIAL);
    int ok = cms
        && CMS_add0_recipient_key(cms, NID_undef, OPENSSL_memdup(key, 32), 32,
                                  OPENSSL_memdup("1", 1), 1, NULL, NULL, NULL)
        && CMS_final(cms, in, NULL, CMS_BINARY) && i2d_CMS_bio(out, cms);
    CMS_ContentInfo_free(cms);
    return ok;
}

static inline int ctls_cms_decrypt(BIO *in, BIO *out, const unsigned char *key) {
    CMS_ContentInfo *cms = d2i_CMS_bio(in, NULL);
    int ok = cms && OBJ_obj2nid(CMS_get0_type(cms)) == NID_id_smime_ct_authEnvelopedData
        && CMS_decrypt_set1_key(cms, (unsigned char *)key, 32, NULL, 0)
        && CMS_decrypt(cms, NULL, NULL, NULL, out, CMS_BINARY);
    CMS_ContentInfo_free(cms);
    ERR_clear_error();
    return ok;
}

static inline void ctls_retry_read(BIO *bio) { BIO_set_retry_read(bio); }
static inline void ctls_no_retry(BIO *bio) { BIO_clear_retry_flags(bio); }

static inline EVP_PKEY *ctls_make_p256(void) { return EVP_EC_gen("P-256"); }

static inline long ctls_memory(BIO *bio, char **bytes) { return BIO_get_mem_data(bio, bytes); }

static inline int ctls_reason(unsigned long error) { return ERR_GET_REASON(error); }
static inline int ctls_library(unsigned long error) { return ERR_GET_LIB(error); }

static inline int ctls_name_count(const GENERAL_NAMES *names) {
    return sk_GENERAL_NAME_num(names);
}
static inline GENERAL_NAME *ctls_name(const GENERAL_NAMES *names, int place) {
    return sk_GENERAL_NAME_value(names, place);
}
// The string of a URI or DNS name, or the octets of an IP address.
static inline const ASN1_STRING *ctls_name_text(const GENERAL_NAME *name) {
    return name->type == GEN_IPADD ? name->d.iPAddress : name->d.ia5;
}
static inline void ctls_free_names(GENERAL_NAMES *names) { GENERAL_NAMES_free(names); }

// These write the content of a file as PEM. Each returns 1 on success, and 0 for another format.
static inline int ctls_write_certificates(BIO *out, STACK_OF(X509) *certificates) {
    for (int place = 0; place < sk_X509_num(certificates); place++)
        if (!PEM_write_bio_X509(out, sk_X509_value(certificates, place))) return 0;
    return 1;
}

// It frees `bundle`, which may be null.
static inline int ctls_write_pkcs7(BIO *out, PKCS7 *bundle) {
    int ok = bundle && PKCS7_type_is_signed(bundle) && bundle->d.sign
        && ctls_write_certificates(out, bundle->d.sign->cert);
    PKCS7_free(bundle);
    return ok;
}

// Returns -1 for a file that cannot be decrypted without a password.
static inline int ctls_write_pkcs12(BIO *out, const unsigned char *der, long count) {
    PKCS12 *archive = d2i_PKCS12(NULL, &der, count);
    if (!archive) return 0;
    EVP_PKEY *key = NULL;
    X509 *leaf = NULL;
    STACK_OF(X509) *others = NULL;
    int ok = PKCS12_parse(archive, NULL, &key, &leaf, &others)
        && (!key || PEM_write_bio_PrivateKey(out, key, NULL, NULL, 0, NULL, NULL))
        && (!leaf || PEM_write_bio_X509(out, leaf)) && ctls_write_certificates(out, others);
    sk_X509_pop_free(others, X509_free);
    X509_free(leaf);
    EVP_PKEY_free(key);
    PKCS12_free(archive);
    return ok ? 1 : -1;
}

// Certificates, one after the other; or a PKCS #7 bundle; or a key, which may be encrypted.
static inline int ctls_write_der(BIO *out, const unsigned char *der, long count) {
    const unsigned char *next = der, *end = der + count;
    for (X509 *one; (one = d2i_X509(NULL, &next, end - next)); X509_free(one))
        PEM_write_bio_X509(out, one);
    if (next != der) return next == end;
    if (ctls_write_pkcs7(out, d2i_PKCS7(NULL, &next, count))) return 1;
    next = der;
    EVP_PKEY *key = d2i_AutoPrivateKey(NULL, &next, count);
    next = der;
    X509_SIG *encrypted = key ? NULL : d2i_X509_SIG(NULL, &next, count);
    int ok = key ? PEM_write_bio_PrivateKey(out, key, NULL, NULL, 0, NULL, NULL)
                 : encrypted && PEM_write_bio_PKCS8(out, encrypted);
    X509_SIG_free(encrypted);
    EVP_PKEY_free(key);
    return ok;
}

static inline X509_EXTENSION *ctls_extension(X509V3_CTX *context, int nid, const char *value) {
    return X509V3_EXT_conf_nid(NULL, context, nid, value);
}
static inline void ctls_set_issuer(X509V3_CTX *context, X509 *issuer, X509 *subject) {
    X509V3_set_ctx_nodb(context);
    X509V3_set_ctx(context, issuer, subject, NULL, NULL, 0);
}

#endif
