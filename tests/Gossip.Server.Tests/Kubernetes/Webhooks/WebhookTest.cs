using Gossip.Kubernetes.Tests.Api;

namespace Gossip.Kubernetes.Tests.Webhooks;

/// <summary>With a server for webhooks.</summary>
public abstract class WebhookTest : ServedTest
{
    private protected ExtensionServer Server { get; private set; } = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        Server = await ExtensionServer.StartAsync();
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        await Server.DisposeAsync();
        GC.SuppressFinalize(this);
    }
}
