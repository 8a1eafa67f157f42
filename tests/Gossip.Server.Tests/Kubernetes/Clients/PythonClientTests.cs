using Gossip.Core.Primitives;
using Gossip.Kubernetes.Tests.Api;
using Gossip.Kubernetes.Tests.Fakes;

namespace Gossip.Kubernetes.Tests.Clients;

/// <summary>The client that most tools in Python are made of.</summary>
[SystemTest]
public class PythonClientTests
{
    const string Python = "/usr/bin/python3"; // Debian's own: another one on the PATH has other packages

    [Theory]
    [InlineData("client.py")]
    [InlineData("dynamic.py")]
    public async Task The_python_client_writes_patches_reads_watches_and_discovers(string script)
    {
        Assert.SkipUnless(
            (await Script.RunAsync(Python, ["-c", "import kubernetes"])).Code == 0,
            "python3-kubernetes is not installed: .ci/clients does it");
        await using var served = await ServedCluster.StartAsync(
            new FakeCluster().WithNode("n1", "containers", labels: Labels.Of(("kubernetes.io/os", "linux"))));
        var (code, said) = await Script.RunAsync(Python, ["-c", await Script.ReadAsync(script), served.Http.BaseAddress!.ToString()]);
        Assert.True(code == 0, said);
    }
}
