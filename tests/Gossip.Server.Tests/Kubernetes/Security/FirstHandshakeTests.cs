using System.Net.Sockets;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Security;
using Gossip.Kubernetes.Tests.Fakes;
using Gossip.Node.Sealing;

namespace Gossip.Kubernetes.Tests.Security;

public class FirstHandshakeTests
{
    [Fact]
    public async Task The_certificate_is_made_before_the_handshake_and_its_timeout_begin()
    {
        var keyring = Keyring.Generate();
        TaskCompletionSource? read = null;
        var security = new ApiSecurity(() =>
        {
            read?.TrySetResult();
            return keyring;
        });
        await using var server = await ApiServer.StartAsync(new KubernetesApi(new FakeCluster().AskAsync, security: security));
        read = new(TaskCreationOptions.RunContinuationsAsynchronously);

        using var silent = new TcpClient(server.Url.Host, server.Url.Port);

        Assert.Same(read.Task, await Task.WhenAny(read.Task, Task.Delay(TestTimeout.Hang)));
    }
}
