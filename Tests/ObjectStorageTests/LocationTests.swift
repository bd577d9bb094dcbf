import ObjectStorage
import Testing

private let credentials = ["AWS_ACCESS_KEY_ID": "AKID", "AWS_SECRET_ACCESS_KEY": "hunter2"]

private func location(_ address: String, _ more: [String: String] = [:]) throws -> StorageLocation {
    try StorageLocation(address) { more[$0] ?? credentials[$0] }
}

private func bucket(_ address: String, _ more: [String: String] = [:]) throws -> BucketLocation? {
    if case .bucket(let bucket) = try location(address, more) { bucket } else { nil }
}

@Suite struct LocationTests {
    @Test func urlsFollowTheServersStyle() throws {
        let amazon = try bucket("s3://b/x//y/", ["AWS_REGION": "eu-west-1"])
        #expect(amazon?.url(of: "f") == "https://b.s3.eu-west-1.amazonaws.com/x/y/f")
        #expect(amazon?.address == "s3://b/x/y")
        #expect(try bucket("s3://a.b")?.url(of: "f") == "https://s3.us-east-1.amazonaws.com/a.b/f")
        let own = try bucket("s3://b/x", ["AWS_ENDPOINT_URL": "http://[::1]:9000/"])
        #expect(
            own?.listingURL(prefix: "s-", from: .after(key: "x/a b+"))
                == "http://[::1]:9000/b/?list-type=2&prefix=x%2Fs-&start-after=x%2Fa%20b%2B")
        #expect(
            own?.listingURL(prefix: "", from: .token("1/="))
                == "http://[::1]:9000/b/?continuation-token=1%2F%3D&list-type=2&prefix=x%2F")
        #expect(own?.usesTLS == false && amazon?.usesTLS == true)
    }

    @Test(arguments: [
        ("backups", "", ""), ("/a/../b", "", ""), ("s3://", "", ""), ("s3://b/../c", "", ""),
        ("s3://AKID:hunter2@b", "", ""), ("https://AKID:hunter2@host/b", "", ""),
        ("s3://b", "AWS_ENDPOINT_URL", "https://AKID:hunter2@host"),
        ("s3://b", "AWS_ENDPOINT_URL", "host:9000"), ("s3://b", "AWS_REGION", "a:b"),
        ("s3://b", "AWS_SECRET_ACCESS_KEY", "hunter2\nX: y"),
    ])
    func badSettingsAreRefusedWithoutBeingRepeated(address: String, name: String, value: String) {
        let failure = #expect(throws: StorageFailure.self) { try location(address, [name: value]) }
        #expect(failure?.description.contains("hunter2") == false)
    }

    @Test(arguments: ["/mnt//backups/./a", "s3://b/x\nhttp://127.0.0.1:1\nr", "<a>", ""])
    func aLocationSurvivesItsEncoding(text: String) {
        #expect(storageComplaint(Array(text.utf8)) == nil)
    }
}

@Suite struct ResponseTests {
    @Test func aListingHasKeysAndSizes() throws {
        let body = """
            <ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">
            <IsTruncated>true</IsTruncated><Contents><Key>a&amp;b</Key><Size>3</Size></Contents>
            </ListBucketResult>
            """
        let listing = try BucketListing(Array(body.utf8))
        #expect(listing.next == .after(key: "a&b"))
        #expect(listing.objects == [StoredObject(name: "a&b", size: 3)])
    }

    @Test(arguments: [
        "", "<html></html>", "<ListBucketResult>", "<!DOCTYPE a><ListBucketResult/>",
        "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>",
        "<ListBucketResult><Contents><Key>a</Key></Contents></ListBucketResult>",
    ])
    func anotherResponseIsNoEmptyListing(body: String) {
        #expect(throws: StorageFailure.self) { try BucketListing(Array(body.utf8)) }
    }

    @Test func aPageWithoutKeysMayBeFollowedByMore() throws {
        let body = """
            <ListBucketResult><IsTruncated>true</IsTruncated>
            <NextContinuationToken>t</NextContinuationToken></ListBucketResult>
            """
        #expect(try BucketListing(Array(body.utf8)).next == .token("t"))
    }

    @Test(arguments: [
        (500, "", true, false), (503, "SlowDown", true, false), (429, "", true, false),
        (400, "RequestTimeout", true, false), (400, "InvalidRequest", false, false),
        (403, "AccessDenied", false, false), (501, "", false, false),
        (404, "NoSuchKey", false, true), (404, "NoSuchBucket", false, false),
    ])
    func refusalsAreToldApart(status: Int, code: String, isTransient: Bool, isMissing: Bool) {
        let refusal = BucketRefusal(
            status: status, body: Array("<Error><Code>\(code)</Code></Error>".utf8))
        #expect(refusal.isTransient == isTransient && refusal.isMissingObject == isMissing)
    }

    @Test func aRefusalGivesItsCodeAlone() {
        let body = "<Error><Code>InvalidAccessKeyId</Code><Message>AKID</Message></Error>"
        #expect(
            BucketRefusal(status: 403, body: Array(body.utf8)).failure.description
                == "the server does not know the access key (HTTP status 403, InvalidAccessKeyId)")
    }
}
