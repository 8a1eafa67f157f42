using Gossip.Images.Formats;
using static System.Net.HttpStatusCode;
using static Gossip.Kubernetes.Tests.Registry.RegistryRequests;

namespace Gossip.Kubernetes.Tests.Registry;

/// <summary>The OCI distribution specification, and the registry's limits.</summary>
public sealed class DistributionTests(RegistryRig rig) : IClassFixture<RegistryRig>
{
    readonly HttpClient client = rig.Admin;

    [Fact]
    public async Task An_image_comes_back_byte_for_byte_from_a_repository_whose_name_looks_like_a_path_of_the_API()
    {
        const string Repository = "blobs/uploads/manifests";
        var manifest = await client.PushAsync(Repository, "v1.0_rc-1", "layer");

        foreach (var reference in (string[])["v1.0_rc-1", DigestOf(manifest)])
            foreach (var method in (string[])["GET", "HEAD"])
            {
                var got = (await client.CallAsync(method, $"/v2/{Repository}/manifests/{reference}")).Is(OK);
                Assert.Equal(
                    (method == "GET" ? manifest : "", MediaTypes.OciManifest, DigestOf(manifest), $"{manifest.Length}"),
                    (got.Text, got["Content-Type"], got["Docker-Content-Digest"], got["Content-Length"]));
            }
        var blob = $"/v2/{Repository}/blobs/{DigestOf("layer")}";
        var head = (await client.CallAsync("HEAD", blob)).Is(OK);
        Assert.Equal(("5", "nosniff"), (head["Content-Length"], head["X-Content-Type-Options"]));
        (await client.CallAsync("GET", blob, null, ("If-None-Match", head["ETag"]))).Is(NotModified);
        (await client.CallAsync("GET", $"/v2/other/blobs/{DigestOf("layer")}")).Is(NotFound, "BLOB_UNKNOWN");
    }

    [Theory]
    [InlineData("bytes=2-4", 206, "234", "bytes 2-4/10")]
    [InlineData("bytes=7-", 206, "789", "bytes 7-9/10")]
    [InlineData("bytes=-2", 206, "89", "bytes 8-9/10")]
    [InlineData("bytes=8-99", 206, "89", "bytes 8-9/10")]
    [InlineData("bytes=-99", 206, "0123456789", "bytes 0-9/10")]
    [InlineData("bytes=0-1,4-5", 200, "0123456789", "")]
    [InlineData("bytes=10-", 416, null, "bytes */10")]
    [InlineData("bytes=5-2", 416, null, "bytes */10")]
    public async Task A_blob_is_read_in_ranges(string range, int status, string? text, string contentRange)
    {
        await client.PushBlobAsync("ranges", "0123456789");

        var got = await client.CallAsync("GET", $"/v2/ranges/blobs/{DigestOf("0123456789")}", null, ("Range", range));

        Assert.Equal((status, text ?? got.Text, contentRange), ((int)got.Message.StatusCode, got.Text, got["Content-Range"]));
    }

    [Theory]
    [InlineData("sha256", "")]
    [InlineData("sha512", "")]
    [InlineData("sha512", "?digest-algorithm=sha512")]
    public async Task Chunks_must_come_in_order_and_the_status_says_where_to_go_on(string algorithm, string query)
    {
        var started = (await client.CallAsync("POST", $"/v2/chunks/blobs/uploads/{query}")).Is(Accepted);
        var (location, digest) = (started["Location"], DigestOf("abcdefgh", algorithm));

        Assert.Equal("0-0", started["Range"]);
        Assert.Equal("0-2", (await client.CallAsync("PATCH", location, Bytes("abc"), ("Content-Range", "0-2"))).Is(Accepted)["Range"]);
        foreach (var wrong in (string[])["0-2", "4-6", "3", "3-1", "3-99999999999999999999"])
            (await client.CallAsync("PATCH", location, Bytes("xyz"), ("Content-Range", wrong))).Is(RequestedRangeNotSatisfiable);
        (await client.CallAsync("PATCH", location, Bytes("xyz"), ("Content-Range", "3-9"))).Is(BadRequest, "SIZE_INVALID");
        Assert.Equal("0-2", (await client.CallAsync("GET", location)).Is(NoContent)["Range"]);
        (await client.CallAsync("PATCH", location, Bytes("de"), ("Transfer-Encoding", "chunked"))).Is(Accepted);
        var done = (await client.CallAsync("PUT", $"{location}?digest={digest}", Bytes("fgh"), ("Content-Range", "5-7"))).Is(Created);

        Assert.Equal("abcdefgh", (await client.CallAsync("GET", done["Location"])).Is(OK).Text);
        (await client.CallAsync("GET", location)).Is(NotFound, "BLOB_UPLOAD_UNKNOWN");
    }

    [Fact]
    public async Task An_upload_that_is_cancelled_or_has_another_digest_leaves_nothing()
    {
        const string Uploads = "/v2/single/blobs/uploads/";
        (await client.CallAsync("POST", $"{Uploads}?digest={DigestOf("")}")).Is(Created);
        var before = rig.PartialBlobs;
        var location = (await client.CallAsync("POST", Uploads))["Location"];
        (await client.CallAsync("PATCH", location, Bytes("abc"))).Is(Accepted);

        (await client.CallAsync("PATCH", location.Replace("single", "other"), Bytes("d"))).Is(NotFound, "BLOB_UPLOAD_UNKNOWN");
        (await client.CallAsync("PUT", location)).Is(BadRequest, "DIGEST_INVALID");
        (await client.CallAsync("DELETE", location)).Is(NoContent);
        (await client.CallAsync("POST", $"{Uploads}?digest={DigestOf("a")}", Bytes("b"), ("Content-Type", "application/octet-stream")))
            .Is(BadRequest, "DIGEST_INVALID");

        (await client.CallAsync("HEAD", $"/v2/single/blobs/{DigestOf("a")}")).Is(NotFound);
        Assert.Equal(before, rig.PartialBlobs);
    }

    [Fact]
    public async Task A_push_stops_before_the_disk_is_full()
    {
        var (before, checks) = (rig.FreeBytes, 0);
        var location = (await client.CallAsync("POST", "/v2/full/blobs/uploads/"))["Location"];
        rig.FreeBytes = () => ++checks <= 3 ? before() : 2L << 30;
        try
        {
            var refused =
                await client.CallAsync("PATCH", location, new ByteArrayContent(new byte[1 << 20]), ("Transfer-Encoding", "chunked"));

            Assert.Contains("must leave 2048 MiB", refused.Is(RequestEntityTooLarge, "DENIED").Text);
            (await client.CallAsync("GET", location)).Is(NotFound);
            Assert.Empty(rig.PartialBlobs);
        }
        finally
        {
            rig.FreeBytes = before;
        }
    }

    [Fact]
    public async Task A_layer_may_be_larger_than_any_body_of_the_API()
    {
        const int Size = 65 << 20;
        var location = (await client.CallAsync("POST", "/v2/large/blobs/uploads/"))["Location"];

        var taken = (await client.CallAsync("PATCH", location, new ByteArrayContent(new byte[Size]))).Is(Accepted);

        Assert.Equal($"0-{Size - 1}", taken["Range"]);
        (await client.CallAsync("DELETE", location)).Is(NoContent);
    }

    [Fact]
    public async Task A_manifest_is_checked()
    {
        var good = await client.PushAsync("checked", "1", "layer");
        string Padded(int size) => good.PadRight(size);

        (await client.PutManifestAsync("checked", "2", ManifestOf("absent"))).Is(BadRequest, "MANIFEST_BLOB_UNKNOWN");
        (await client.PutManifestAsync("elsewhere", "1", good)).Is(BadRequest, "MANIFEST_BLOB_UNKNOWN");
        (await client.PutManifestAsync("checked", "2", "[")).Is(BadRequest, "MANIFEST_INVALID");
        (await client.PutManifestAsync("checked", "-2", good)).Is(BadRequest, "MANIFEST_INVALID");
        (await client.PutManifestAsync("checked", DigestOf("other"), good)).Is(BadRequest, "DIGEST_INVALID");
        (await client.PutManifestAsync("checked", "md5:00", good)).Is(BadRequest, "DIGEST_INVALID");
        (await client.PutManifestAsync("Checked", "1", good)).Is(BadRequest, "NAME_INVALID");
        (await client.PutManifestAsync("checked:1", "1", good)).Is(BadRequest, "NAME_INVALID");
        (await client.CallAsync("PUT", "/v2/checked/manifests/2", RegistryRig.Json(good, MediaTypes.OciIndex)))
            .Is(BadRequest, "MANIFEST_INVALID");
        (await client.PutManifestAsync("checked", "2", Padded(Manifest.MaxBytes + 1))).Is(RequestEntityTooLarge, "MANIFEST_INVALID");
        (await client.PutManifestAsync("checked", "large", Padded(Manifest.MaxBytes))).Is(Created);
        (await client.PutManifestAsync("checked", DigestOf(good, "sha512"), good)).Is(Created);
        Assert.Equal(good, (await client.CallAsync("GET", $"/v2/checked/manifests/{DigestOf(good, "sha512")}")).Is(OK).Text);
        (await client.CallAsync("GET", "/v2/checked/manifests/2")).Is(NotFound, "MANIFEST_UNKNOWN");
        (await client.CallAsync("POST", "/v2/checked/manifests/1")).Is(MethodNotAllowed, "UNSUPPORTED");
    }

    [Fact]
    public async Task Tags_are_listed_in_pages_and_deleted()
    {
        var manifest = await client.PushAsync("tags", "b", "layer");
        (await client.PutManifestAsync("tags", $"{DigestOf(manifest)}?tag=c&tag=A&tag=d", manifest)).Is(Created);

        var first = await client.CallAsync("GET", "/v2/tags/tags/list?n=2");
        var second = await client.CallAsync("GET", first["Link"].Split('<', '>')[1]);
        var none = await client.CallAsync("GET", "/v2/tags/tags/list?n=0");
        Assert.Equal(["A", "b", "c", "d"], [.. first.Texts("tags"), .. second.Texts("tags"), .. none.Texts("tags")]);
        Assert.Equal(("", ""), (second["Link"], none["Link"]));
        (await client.CallAsync("GET", "/v2/tags/tags/list?n=-1")).Is(BadRequest);
        (await client.CallAsync("GET", "/v2/nothing/tags/list")).Is(NotFound, "NAME_UNKNOWN");

        (await client.CallAsync("DELETE", "/v2/tags/manifests/c")).Is(Accepted);
        Assert.Equal(["b", "d"], (await client.CallAsync("GET", "/v2/tags/tags/list?last=A")).Texts("tags"));
        (await client.CallAsync("DELETE", $"/v2/tags/blobs/{DigestOf("layer")}")).Is(MethodNotAllowed, "UNSUPPORTED");
        (await client.CallAsync("DELETE", $"/v2/tags/manifests/{DigestOf(manifest)}")).Is(Accepted);
        (await client.CallAsync("GET", "/v2/tags/manifests/b")).Is(NotFound, "MANIFEST_UNKNOWN");
        (await client.CallAsync("DELETE", "/v2/tags/manifests/b")).Is(NotFound, "MANIFEST_UNKNOWN");
    }

    [Fact]
    public async Task Referrers_may_come_before_their_subject_and_are_filtered_by_type()
    {
        await client.PushAsync("signed", "1", "layer");
        var subject = $"\"subject\":{DescriptorOf("later", MediaTypes.OciManifest)},";
        string[] referrers =
            [ManifestOf("layer", subject), ManifestOf("layer", subject + """ "artifactType":"a/b+json", "annotations":{"k":"v"},""")];
        foreach (var each in referrers)
            Assert.Equal(DigestOf("later"), (await client.PutManifestAsync("signed", DigestOf(each), each)).Is(Created)["OCI-Subject"]);

        var all = (await client.CallAsync("GET", $"/v2/signed/referrers/{DigestOf("later")}")).Is(OK);
        var some = await client.CallAsync("GET", $"/v2/signed/referrers/{DigestOf("later")}?artifactType=a/b+json");

        Assert.Equal(
            ["a/b+json", MediaTypes.OciConfig], all.Json["manifests"]!.AsArray().Select(each => $"{each!["artifactType"]}").Order());
        Assert.Equal((MediaTypes.OciIndex, "artifactType"), (some["Content-Type"], some["OCI-Filters-Applied"]));
        Assert.Equal("v", (string?)Assert.Single(some.Json["manifests"]!.AsArray())!["annotations"]!["k"]);
        Assert.Empty((await client.CallAsync("GET", $"/v2/nothing/referrers/{DigestOf("later")}")).Is(OK).Json["manifests"]!.AsArray());
    }
}
