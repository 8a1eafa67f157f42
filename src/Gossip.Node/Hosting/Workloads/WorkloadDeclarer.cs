using System.Threading.Channels;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Core.Workloads;
using Gossip.Node.Loop;
using Gossip.Node.Pods;
using Microsoft.Extensions.Logging;

namespace Gossip.Node.Workloads;

/// <summary>
/// Makes the cluster's Deployments what the host apps' code says, the last deployed first. A missing one is made by
/// the host of least id that has the name, so that a cluster that starts at once makes one and not one a host. One of an earlier
/// declaration is replaced by any later host. One that no host has the name of any more is retired by the host of least id, as is the
/// lesser of two that hosts made apart.
/// </summary>
sealed partial class WorkloadDeclarer
{
    readonly NodeLoop loop;
    readonly HostApp app;
    readonly ILogger logger;
    readonly NodeId self;
    readonly DeclarationGate gate;
    readonly TimeSpan retireAfter;
    readonly TimeSpan lookAgain; // once everything is declared
    readonly DeclarationStamp started;
    readonly List<IDeclaration> declarations;
    readonly Dictionary<string, DeclarationStamp> stamps = new(StringComparer.Ordinal); // of this host, decided at first sight
    readonly Dictionary<string, string> said = new(StringComparer.Ordinal);
    readonly Dictionary<Uid, Instant> unhad = []; // declared by hosts, and no host has the name since

    /// <param name="hasSeeds">Configured ones, or the host that has the default port of this machine.</param>
    public WorkloadDeclarer(NodeLoop loop, GossipOptions options, bool hasSeeds, WorkloadSet workloads, NodeId self, HostApp app)
    {
        (this.loop, this.app, this.self, logger) = (loop, app, self, app.Logger);
        gate = new DeclarationGate(hasSeeds, app.Now.Monotonic);
        retireAfter = 30 * options.Timings.JoinRetry; // half a minute by default: a host that restarts is back by then
        lookAgain = retireAfter / 6;
        started = new DeclarationStamp(options.Deployment, app.Now.Wall.UnixMilliseconds);
        declarations = [.. workloads.All.Select(workload => new Declaration(workload)), .. PoolDeclaration.AllOf(options)];
    }

    /// <summary>Until the node stops. A fault is logged and looked past: the next look may do better.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        for (var version = 0UL; !cancel.IsCancellationRequested;)
            try
            {
                var isDone = declarations.All(declaration => stamps.ContainsKey(declaration.Name));
                var view = await NextAsync(version, isDone, cancel).ConfigureAwait(false);
                version = view.Version;
                if (!loop.HasCaughtUp || !HasSettled(view)) continue;
                foreach (var declaration in declarations) await DeclareAsync(declaration, view, cancel).ConfigureAwait(false);
                await DeclareServicesAsync(cancel).ConfigureAwait(false);
                await RetireAsync(view, cancel).ConfigureAwait(false);
            }
            catch (Exception ended) when (ended is OperationCanceledException or ChannelClosedException)
            {
                return;
            }
            catch (Exception bug)
            {
                CannotDeclare(bug);
                await Task.Delay(lookAgain, app.Time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
    }

    /// <summary>A newer view, or after a while the same: being synced, or alone, shows in none.</summary>
    async Task<ClusterView> NextAsync(ulong version, bool isDone, CancellationToken cancel)
    {
        if (isDone) await Task.Delay(lookAgain, app.Time, cancel).ConfigureAwait(false);
        else
        {
            using var patience = app.Timeout(DeclarationGate.StableFor / 4, cancel);
            try
            {
                return await loop.ChangesSinceAsync(version, patience.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
            {
            }
        }
        return await loop.AskAsync(Look.AtObjects, cancel).ConfigureAwait(false) is Seen now ? now.View
            : throw new ChannelClosedException();
    }

    bool HasSettled(ClusterView view) =>
        gate.IsOpen([.. view.Nodes.Select(node => node.Member).Where(member => member.IsLive)], app.Now.Monotonic);

    async Task DeclareAsync(IDeclaration declaration, ClusterView view, CancellationToken cancel)
    {
        var held = view.ObjectIndex.Find(declaration.ObjectName);
        var workload = declaration as Declaration;
        var other = workload is null ? null : view.ObjectIndex.Find(workload.OtherObjectName);
        if (other is { Deleting: false } && Declaration.Read(other) is { } before)
        {
            await ChangeKindAsync(workload!, held, other, before, cancel).ConfigureAwait(false);
            return;
        }
        if (held is null)
        {
            stamps.TryAdd(declaration.Name, started);
            if (FirstWith(view, declaration.Name) == self) await CreateAsync(declaration, cancel).ConfigureAwait(false);
            return;
        }
        if (held.Deleting) return; // it is made anew once it is gone
        if (Declaration.Read(held) is not { } found)
        {
            stamps.TryAdd(declaration.Name, started);
            if (workload?.TryClaim(started, held) is { } claimed)
                await loop.AskAsync(new ReplaceObject(held.Name, held.Version, claimed), cancel).ConfigureAwait(false);
            else Say(declaration.Name, "foreign", () => Foreign(declaration.Name));
            return;
        }
        if (!stamps.TryGetValue(declaration.Name, out var mine))
            stamps.Add(declaration.Name, mine = found.Text == declaration.Text ? started : started.After(found.Stamp));
        if (found.Text == declaration.Text) said.Remove(declaration.Name);
        else if (mine < found.Stamp) Say(declaration.Name, found.Text, () => Superseded(declaration.Name, declaration.Text, found.Text));
        else if (mine > found.Stamp)
        {
            var replaced = await loop.AskAsync(new ReplaceObject(held.Name, held.Version, declaration.ToFields(mine, held)), cancel)
                .ConfigureAwait(false);
            if (replaced is ObjectStored) Replaced(declaration.Name, found.Text, declaration.Text);
            // those are looked at again
            else if (replaced is Refused { Because: not (RefusedBecause.Conflict or RefusedBecause.NotFound) } refused)
                Refused(declaration.Name, refused.Message);
        }
    }

    /// <summary>With a new view, which has the Deployments that were just written.</summary>
    async Task DeclareServicesAsync(CancellationToken cancel)
    {
        if (await loop.AskAsync(Look.AtObjects, cancel).ConfigureAwait(false) is not Seen { View: var view }) return;
        foreach (var declaration in declarations.OfType<Declaration>())
        {
            if (view.ObjectIndex.Find(declaration.ObjectName) is not { Deleting: false } stored
                || Declaration.Read(stored)?.Text != declaration.Text) continue;
            foreach (var change in DeclaredServices.Changes(declaration.Workload, stored, view))
                if (await loop.AskAsync(change, cancel).ConfigureAwait(false) is Refused { Because: RefusedBecause.Invalid } rejected)
                    Refused(declaration.Name, rejected.Message);
        }
    }

    async Task<bool> CreateAsync(IDeclaration declaration, CancellationToken cancel)
    {
        var created = await loop.AskAsync(
            new CreateObject(declaration.ObjectName, declaration.ApiVersion, declaration.ToFields(stamps[declaration.Name])), cancel)
                .ConfigureAwait(false);
        if (created is Refused { Because: not RefusedBecause.AlreadyExists } refused) Refused(declaration.Name, refused.Message);
        else if (created is ObjectStored && declaration is Declaration { Workload.IsOnEveryHost: true })
            DeclaredOnEveryHost(declaration.Name);
        else if (created is ObjectStored && declaration is Declaration { Workload: { Instances: null } workload })
            Declared(declaration.Name, workload.Copies);
        return created is ObjectStored;
    }

    /// <summary>
    /// Between a number of replicas and one on every host. The new object comes first, so that hosts of the earlier deployment see that
    /// they are overruled and do not create theirs again.
    /// </summary>
    async Task ChangeKindAsync(
        Declaration declaration, ObjectView? held, ObjectView other, (string Text, DeclarationStamp Stamp) before, CancellationToken cancel)
    {
        stamps.TryAdd(declaration.Name, started.After(before.Stamp));
        if (stamps[declaration.Name] < before.Stamp)
            Say(declaration.Name, before.Text, () => Superseded(declaration.Name, declaration.Text, before.Text));
        else if (held is { Deleting: false } || held is null && await CreateAsync(declaration, cancel).ConfigureAwait(false))
        {
            if (await loop.AskAsync(new DeleteObject(other.Name, null), cancel).ConfigureAwait(false) is Deleted)
                Replaced(declaration.Name, before.Text, declaration.Text);
        }
    }

    /// <summary>
    /// Deletes what hosts declared once no member that has not left has the name. A dead one still counts: it may be behind a partition.
    /// </summary>
    async Task RetireAsync(ClusterView view, CancellationToken cancel)
    {
        var now = app.Now.Monotonic;
        foreach (var held in Declaration.AllIn(view))
        {
            if (held.Deleting) continue;
            if (held.NameConflict)
            {
                // Hosts that started apart made one each. The one that counts has all the copies; this one is of no more use.
                if (FirstWith(view, null) == self)
                    await loop.AskAsync(new DeleteObject(held.Name, null) { Only = held.Uid }, cancel).ConfigureAwait(false);
                continue;
            }
            if (view.Nodes.Any(node =>
                node.Member.State != MemberState.Left && HostedWorkloads.Has(node.Member.Card.Runtimes, held.Name.Name)))
            {
                unhad.Remove(held.Uid);
                continue;
            }
            if (!unhad.TryAdd(held.Uid, now) && now - unhad[held.Uid] >= retireAfter && FirstWith(view, null) == self
                && await loop.AskAsync(new DeleteObject(held.Name, null) { IsRetirement = true }, cancel).ConfigureAwait(false) is Deleted)
            {
                unhad.Remove(held.Uid);
                Retired(held.Name.Name);
            }
        }
    }

    /// <summary>The live node of least id that registers a workload, or any if that is null.</summary>
    static NodeId FirstWith(ClusterView view, string? workload)
    {
        var first = new NodeId(ulong.MaxValue);
        foreach (var node in view.Nodes)
            if (node.Member.IsLive && node.Member.Id.CompareTo(first) < 0
                && (workload is null
                    ? node.Member.Card.Runtimes.Contains(RuntimeNames.InProcess, StringComparer.Ordinal)
                    : HostedWorkloads.Has(node.Member.Card.Runtimes, workload)))
                first = node.Member.Id;
        return first;
    }

    /// <summary>Once as long as it is the same.</summary>
    void Say(string workload, string what, Action say)
    {
        if (said.TryGetValue(workload, out var before) && before == what) return;
        said[workload] = what;
        say();
    }

    [LoggerMessage(40, LogLevel.Information, "workload {Workload}: declared, {Copies} replicas")]
    partial void Declared(string workload, int copies);

    [LoggerMessage(
        41, LogLevel.Information,
            "workload {Workload}: this host was deployed last, so its declaration replaces the previous one: "
        + "{Before} becomes {After}")]
    partial void Replaced(string workload, string before, string after);

    [LoggerMessage(
        42, LogLevel.Warning,
        "workload {Workload}: this host declares {Own}, but a later deployment declared {Later}, which takes precedence")]
    partial void Superseded(string workload, string own, string later);

    [LoggerMessage(
        43, LogLevel.Warning,
            "workload {Workload}: the cluster has a Deployment of this name that no host app declared; it takes precedence. "
        + "Delete it, or register the workload under another name")]
    partial void Foreign(string workload);

    [LoggerMessage(44, LogLevel.Information, "workload {Workload}: no host registers it any more, so it is removed")]
    partial void Retired(string workload);

    [LoggerMessage(45, LogLevel.Error, "workload {Workload}: its declaration was rejected: {Why}")]
    partial void Refused(string workload, string why);

    [LoggerMessage(46, LogLevel.Error, "failed to check the declared workloads; will retry")]
    partial void CannotDeclare(Exception fault);

    [LoggerMessage(47, LogLevel.Information, "workload {Workload}: declared, on every host")]
    partial void DeclaredOnEveryHost(string workload);
}
