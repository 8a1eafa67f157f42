using System.Globalization;
using System.Text;
using Gossip.Kubernetes.Tests.Api;
using Gossip.Kubernetes.Tests.Api.Pods;

namespace Gossip.Kubernetes.Tests.Clients;

/// <summary>@kubernetes/client-node, which dashboards and operators in JavaScript are made of.</summary>
[SystemTest]
public sealed class NodeClientTests(ShownPod pod) : IClassFixture<ShownPod>
{
    [Fact]
    public async Task The_client_for_node_informs_reads_logs_runs_commands_and_forwards_ports()
    {
        Assert.SkipUnless(Kubectl.Has("node") && Kubectl.Has("npm"), "node and npm are not on the PATH");
        var modules = (await Script.RunAsync("npm", ["root", "-g"])).Said.Trim();
        Assert.SkipUnless(
            Directory.Exists(Path.Combine(modules, "@kubernetes", "client-node")),
            "@kubernetes/client-node is not installed: .ci/clients does it");
        pod.Runtime.Anew().Logs = (_, output, cancel) => output.WriteAsync("one\ntwo\n"u8.ToArray(), cancel).AsTask();
        pod.Runtime.Exec = async (_, console, cancel) =>
        {
            var heard = new byte[5];
            await console.Input!.ReadExactlyAsync(heard, cancel);
            await console.Output.WriteAsync(Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(heard).ToUpperInvariant()), cancel);
            return 7;
        };
        using var port = new PodPort();
        var (code, said) = await Script.RunAsync(
            "node", ["-e", await Script.ReadAsync("client.cjs"), pod.Url.ToString(), port.Number.ToString(CultureInfo.InvariantCulture)],
            ("NODE_PATH", modules));
        Assert.True(code == 0, said);
    }
}
