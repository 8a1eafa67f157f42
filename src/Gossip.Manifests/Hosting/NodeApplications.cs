using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Formats.Applying;
using Gossip.Formats.Input;
using Gossip.Kubernetes.Manifests;
using Gossip.Node;
using Gossip.Node.Cluster;
using Microsoft.Extensions.Logging;

namespace Gossip.Formats.Hosting;

sealed partial class NodeApplications(GossipNode node) : IGossipApplications
{
    readonly NodeObjectStore store = new(node);
    readonly ILogger logger = node.App.Logger;

    public async Task<ApplyResult> ApplyAsync(ApplicationFiles files, CancellationToken cancel = default)
    {
        var (plan, warnings) = await PlanChangesAsync(files, cancel);
        foreach (var warning in warnings) LogWarning(warning);
        return new ApplyResult(await PerformAsync(plan, cancel), warnings);
    }

    public async Task<ApplyResult> PlanAsync(ApplicationFiles files, CancellationToken cancel = default)
    {
        var (plan, warnings) = await PlanChangesAsync(files, cancel);
        var changes = plan.Writes.Concat(plan.Removals).Select(change => new ObjectChange(change.Name, change.Action));
        return new ApplyResult([.. changes, .. plan.Components], warnings);
    }

    public async Task<ApplyResult> DeleteAsync(ApplicationFiles files, bool volumes = false, CancellationToken cancel = default)
    {
        var applications = (await ReadAsync(files, cancel)).Applications;
        return new ApplyResult(await PerformAsync(await ChangePlan.OfDeleteAsync(store, applications, volumes, cancel), cancel), []);
    }

    public async Task WaitAsync(
        ApplicationFiles files, TimeSpan timeout, IProgress<string>? progress = null, CancellationToken cancel = default)
    {
        var applications = (await ReadAsync(files, cancel)).Applications;
        var limit = timeout == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : timeout;
        var open = await ReadinessWait.RunAsync(
            store, applications, limit, (name, now) => progress?.Report($"{name}: {now.Message}"), cancel);
        if (open.Count == 0) return;
        var lines = string.Join('\n', open.Select(each => $"{each.Name}: {each.Readiness.Message}"));
        throw open.Any(each => each.Readiness.State == ReadyState.Failed)
            ? new GossipRefusedException($"The application has failed:\n{lines}")
            : new TimeoutException($"The application is not ready after {timeout.TotalSeconds:0} s:\n{lines}");
    }

    public async Task<string> ConvertAsync(ApplicationFiles files, CancellationToken cancel = default) =>
        (await ReadAsync(files, cancel)).ToYaml();

    async Task<(ChangePlan Plan, string[] Warnings)> PlanChangesAsync(ApplicationFiles files, CancellationToken cancel)
    {
        var conversion = await ReadAsync(files, cancel);
        foreach (var application in conversion.Applications.Where(application => application.HasUserContent))
        {
            var @namespace = await store.FindAsync(new("Namespace", "", application.Namespace), cancel);
            foreach (var manifest in application.Objects)
                if (UserPods.Check(manifest.Root, @namespace) is { } problem)
                    conversion.Diagnostics.Error(
                        manifest.Source, manifest.Where(manifest.Root), $"{manifest.Kind} {manifest.Name}", problem);
        }
        var plan = await ChangePlan.OfApplyAsync(store, conversion.Applications, conversion.Diagnostics, cancel);
        ThrowIfInvalid(conversion.Diagnostics);
        return (plan, [.. conversion.Diagnostics.Warnings.Select(warning => warning.ToString())]);
    }

    async Task<List<ObjectChange>> PerformAsync(ChangePlan plan, CancellationToken cancel)
    {
        List<ObjectChange> changes = [];
        await new Applier(store).PerformAsync(plan, changes.Add, cancel);
        return changes;
    }

    async Task<Conversion> ReadAsync(ApplicationFiles files, CancellationToken cancel)
    {
        var input = InputFiles.Read(files.Paths, files.Files);
        ThrowIfInvalid(input.Diagnostics);
        await new NodeGossip(node).JoinedAsync(cancel);
        var conversion = Conversion.Of(
            input, files.Options, await new Applier(store).ReadAppliedAsync(files.Options.Namespace, cancel),
            trustsNamespace: node.Options.Legacy.HasFlag(LegacyBehaviors.UncheckedComponents));
        var (distinct, seen) = (conversion.Objects.ToHashSet<Manifest>(ReferenceEqualityComparer.Instance), new HashSet<ObjectName>());
        foreach (var application in conversion.Applications)
            foreach (var manifest in application.Objects.Where(distinct.Contains))
            {
                var name = application.NameOf(manifest);
                if ((seen.Add(name) ? NodeObjectStore.Check(name, manifest.Root) : "is defined twice: rename or remove one") is { } problem)
                    conversion.Diagnostics.Error(
                        manifest.Source, manifest.Where(manifest.Root), $"{name.Kind} {name.Name}".Trim(), problem);
            }
        ThrowIfInvalid(conversion.Diagnostics);
        return conversion;
    }

    static void ThrowIfInvalid(Diagnostics diagnostics)
    {
        if (diagnostics.Errors.Count > 0)
            throw new GossipRefusedException($"The files are invalid, so nothing was changed:\n{string.Join('\n', diagnostics.Errors)}");
    }

    [LoggerMessage(151, LogLevel.Warning, "{Warning}")]
    partial void LogWarning(string warning);
}
