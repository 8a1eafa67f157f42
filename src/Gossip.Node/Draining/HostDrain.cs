using System.Net;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Sleep;
using Gossip.Core.Survey;

namespace Gossip.Node.Draining;

/// <summary>Drains a cordoned host app by its own node's requests, since it may have no API.</summary>
sealed class HostDrain(GossipNode node) : IEvictions
{
    const string HasFiles = "the files of its emptyDir would be deleted, which needs 'gossip drain NODE --delete-emptydir-data'";

    /// <exception cref="GossipRefusedException">A pod cannot move, and keeps running.</exception>
    public async Task RunAsync(CancellationToken cancel)
    {
        try
        {
            await new PodDrain(this, node.Name, new DrainOptions(), new DrainLog(), node.App.Time).RunAsync(cancel).ConfigureAwait(false);
        }
        catch (ActionFailure failure)
        {
            throw new GossipRefusedException(failure.Message);
        }
        await new GroupDrain(node.Name, ListGroupsAsync, node.App.Time).WaitAsync(changed: null, cancel).ConfigureAwait(false);
    }

    public async Task<NodePods> ListAsync(CancellationToken cancel) =>
        NodePods.Of((await AskAsync<Seen>(Look.Around, cancel).ConfigureAwait(false)).View, node.Name)!;

    public async Task<ActionFailure?> EvictAsync(PlacedPod pod, bool stopsFirst, CancellationToken cancel)
    {
        if (pod.HasEmptyDir) return new ActionFailure(HasFiles);
        var request = new EvictPod(new ObjectName(PodKind.Kind, pod.Namespace, pod.Name), pod.Uid) { StartsFirst = !stopsFirst };
        if (await node.AskAsync(request, cancel).ConfigureAwait(false) is not Refused refused) return null;
        var mayPass = refused.Because is RefusedBecause.Disrupted or RefusedBecause.Unavailable
            or RefusedBecause.NotFound or RefusedBecause.Conflict;
        return new ActionFailure(refused.Message) { Status = mayPass ? HttpStatusCode.TooManyRequests : null };
    }

    public Task EvictSleepersAsync(CancellationToken cancel) => AskAsync<SleepersEvicted>(new EvictSleepers(node.Name), cancel);

    async Task<GroupPart[]?> ListGroupsAsync(CancellationToken cancel)
    {
        var found = await AskAsync<HostsSurveyed>(new SurveyHosts(), cancel).ConfigureAwait(false);
        var view = (await AskAsync<Seen>(Look.Around, cancel).ConfigureAwait(false)).View;
        return new NodeGroups(view.Nodes.First(one => one.Member.Id == view.Self), view, found).List(_ => true);
    }

    async Task<T> AskAsync<T>(Request request, CancellationToken cancel) where T : Reply
    {
        var reply = await node.AskAsync(request, cancel).ConfigureAwait(false);
        return reply is Refused refused ? throw new GossipRefusedException(refused.Message) : (T)reply;
    }
}
