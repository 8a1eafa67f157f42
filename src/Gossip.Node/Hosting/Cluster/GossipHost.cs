using Gossip.Core.Membership;
using Gossip.Core.Pods;
using Gossip.Core.Ports;
using Gossip.Core.Templates;
using Gossip.Node.Draining;
using Gossip.Node.Workloads;

namespace Gossip.Node.Cluster;

/// <summary>Checks the calls of <see cref="IGossipHost"/>, and passes them to the node's <see cref="HostControl"/>.</summary>
sealed class GossipHost(GossipNode node) : IGossipHost
{
    static readonly TimeSpan DrainPollInterval = TimeSpan.FromMilliseconds(100);

    public Task SetLabelAsync(string name, string value, CancellationToken cancel = default)
    {
        CheckLabelName(name);
        ArgumentNullException.ThrowIfNull(value);
        if (!NameGrammar.IsLabelValue(value))
            throw new ArgumentException($"'{value}' is not a label value. Use up to 63 letters, digits, '-', '_' and '.'.", nameof(value));
        return AskAsync(new SetOwnLabel(name, value), cancel);
    }

    public Task RemoveLabelAsync(string name, CancellationToken cancel = default)
    {
        CheckLabelName(name);
        return AskAsync(new SetOwnLabel(name, null), cancel);
    }

    public Task OfferAsync(string resource, long amount, CancellationToken cancel = default)
    {
        if (ResourceName.OfferError(resource, amount) is { } error) throw new ArgumentException($"Offer: {error}.");
        return AskAsync(new SetOwnOffer(null, null, new ExtendedResource(ResourceName.InFull(resource), amount)), cancel);
    }

    public Task OfferAsync(string? cpu = null, string? memory = null, CancellationToken cancel = default)
    {
        if (cpu is null && memory is null) throw new ArgumentException("Offer: name cpu, memory or both.");
        var amounts = new ResourceAmounts();
        amounts.Set(cpu, memory);
        if (amounts.Errors().FirstOrDefault() is { } error) throw new ArgumentException($"Offer: {error}.");
        MilliCpu? cores = cpu is null ? null : new MilliCpu(amounts.MilliCpu);
        Bytes? bytes = memory is null ? null : new Bytes(amounts.MemoryBytes);
        return AskAsync(new SetOwnOffer(cores, bytes, null), cancel);
    }

    public Task CordonAsync(CancellationToken cancel = default) => AskAsync(new SetOwnLabel(CardEdits.CordonLabel, "true"), cancel);

    public Task UncordonAsync(CancellationToken cancel = default) => AskAsync(new SetOwnLabel(CardEdits.CordonLabel, null), cancel);

    public async Task DrainAsync(CancellationToken cancel = default)
    {
        await CordonAsync(cancel).ConfigureAwait(false);
        while (await AskAsync(new FindKindPods(), cancel).ConfigureAwait(false) is KindPodsFound { AreLeft: true })
            await Task.Delay(DrainPollInterval, node.App.Time, cancel).ConfigureAwait(false);
        await new HostDrain(node).RunAsync(cancel).ConfigureAwait(false);
    }

    static void CheckLabelName(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        if (!NameGrammar.IsLabelKey(name))
            throw new ArgumentException($"'{name}' is not a label name, such as disk or example.com/disk.", nameof(name));
        if (CardEdits.IsReserved(name))
            throw new ArgumentException($"'{name}' is reserved for Gossip. Use a name that does not begin with gossip.dev/.", nameof(name));
    }

    async Task<Reply> AskAsync(Request request, CancellationToken cancel)
    {
        await node.StartedAsync(cancel).ConfigureAwait(false);
        var reply = await node.AskAsync(request, cancel).ConfigureAwait(false);
        return reply is Refused refused ? throw new GossipRefusedException(refused.Message) : reply;
    }
}
