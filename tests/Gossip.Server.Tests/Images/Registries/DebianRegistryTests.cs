using System.Buffers.Text;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Gossip.Images.Formats;
using Gossip.Tests.Images;

namespace Gossip.Images.Tests.Registries;

[SystemTest]
public sealed class DebianRegistryTests : PullTest
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_index_is_pulled_and_a_download_resumed(bool docker)
    {
        Assert.SkipWhen(DebianRegistry.Obstacle is not null, DebianRegistry.Obstacle ?? "");
        await using var registry = await DebianRegistry.StartAsync();
        var other = BuiltLayer.Of(new TarBuilder().File("other"), docker ? Packing.Gzip : Packing.Zstd);
        await registry.PushAsync("team/app", "1", BuiltImage.Index(
            BuiltImage.Of([other], "{}", new Platform("unknown", "unknown"), docker), BuiltImage.Of([Layer], "{}", docker: docker)));
        var part = Store.Blobs.Create();
        await part.WriteAsync(Layer.Blob.AsMemory(0, 1234), default);
        Store.Blobs.Suspend($"{registry.Host}/team/app@{Layer.Descriptor.Digest}", part);

        await PullAsync(Open(host: registry.Host));

        Assert.Null(Store.Blobs.SizeOf(other.Descriptor.Digest));
        await FastTime.UntilAsync(() => registry.Log.Any(line => line.Contains($" 206 {Layer.Blob.Length - 1234} ")));
        await FailsAsync($"(404 from {registry.Host}: manifest unknown)", Open(host: registry.Host).ResolveAsync("2", default));
    }

    [Fact]
    public async Task Signed_tokens_come_from_a_service_on_another_host()
    {
        Assert.SkipWhen(DebianRegistry.Obstacle is not null, DebianRegistry.Obstacle ?? "");
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var signer = new CertificateRequest("CN=tokens", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        var (bundle, service) = (Path.Combine(Store.Scratch, "signer.pem"), await StartAsync());
        await File.WriteAllTextAsync(bundle, signer.ExportCertificatePem());
        Always(service, context =>
        {
            var (repository, login) = (context.Request.Query["scope"][0]!.Split(':')[1], $"{context.Request.Headers.Authorization}");
            if (login != "" && login != FakeRegistry.Basic(AliceLogin)) return Respond(401)(context);
            var actions = login != "" || repository == "public" ? "\"pull\"" : "";
            return Respond(200, $$"""{"token":"{{Token(repository, actions)}}"}""")(context);
        });
        var realm = $"http://localhost:{service.Url.Port}/token";
        await using var registry = await DebianRegistry.StartAsync(
            $"auth: {{token: {{realm: \"{realm}\", service: test, issuer: test, rootcertbundle: {bundle}}}}}");
        foreach (var repository in (string[])["team/app", "public"])
        {
            registry.Authorization = new AuthenticationHeaderValue("Bearer", Token(repository, "\"pull\",\"push\""));
            await registry.PushAsync(repository, "1", Image);
        }

        await PullAsync(Open(Alice, registry.Host));
        await PullAsync(Open(null, registry.Host, "public"));

        Assert.True((await FailsAsync("give the pod", PullAsync(Open(null, registry.Host)))).IsDenied);
        Assert.True((await FailsAsync("the token service", PullAsync(Open(Alice with { Password = "wrong" }, registry.Host)))).IsDenied);

        string Token(string repository, string actions)
        {
            var header = $$"""{"typ":"JWT","alg":"ES256","x5c":["{{Convert.ToBase64String(signer.RawData)}}"]}""";
            var claims = $$"""
                {"iss":"test","aud":"test","exp":{{DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeSeconds()}},
                 "access":[{"type":"repository","name":"{{repository}}","actions":[{{actions}}]}]}
                """;
            var signed = string.Join('.', new[] { header, claims }.Select(json => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json))));
            return $"{signed}.{Base64Url.EncodeToString(key.SignData(Encoding.ASCII.GetBytes(signed), HashAlgorithmName.SHA256))}";
        }
    }
}
