using Gossip.Kubernetes.Security;
using Gossip.Kubernetes.Tests.Fakes;

namespace Gossip.Kubernetes.Tests.Security;

public sealed class AuditLogTests : IDisposable
{
    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-audit-");

    public void Dispose() => folder.Delete(recursive: true);

    [Fact]
    public async Task A_line_says_who_asked_for_what_and_how_it_ended()
    {
        var path = Path.Combine(folder.FullName, "audit.log");
        await using (var log = new AuditLog(path, most: 400))
        await using (var api = SecuredApi.Start(new FakeCluster().WithNode("n1", "process"), log))
        {
            using var eve = api.Client(api.Keyring, "eve");
            using var stranger = api.Client(api.Keyring);
            for (var i = 0; i < 3; i++) await SecuredApi.GetAsync(eve, "/api/v1/namespaces/shop/secrets/tls");
            await SecuredApi.GetAsync(stranger, "/apis/apps/v1/deployments");
        }
        var lines = File.ReadAllLines($"{path}.1").Concat(File.ReadAllLines(path)).ToList();
        Assert.Contains(
            Json("'user':'eve','verb':'get','resource':'secrets','namespace':'shop','name':'tls','code':403"), lines[0],
            StringComparison.Ordinal);
        Assert.Contains(
            Json("'user':'system:anonymous','verb':'list','resource':'deployments','group':'apps','code':401"), lines[^1],
            StringComparison.Ordinal);
        Assert.All([path, $"{path}.1"], file => Assert.InRange(new FileInfo(file).Length, 1, 400));
    }

    static string Json(string text) => text.Replace('\'', '"');
}
