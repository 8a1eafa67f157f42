using Gossip.Formats.Applying;
using Gossip.Formats.Compose.Lookup;
using Gossip.Formats.Input;
using Gossip.Kubernetes.Manifests;
using Gossip.Node.Cluster;
using Microsoft.Extensions.Logging;

namespace Gossip.Formats.Hosting;

sealed partial class NodeApplications(GossipNode node, NodeObjectStore store) : IGossipApplications
{
    readonly ILogger logger = node.App.Logger;

    public async Task<ApplyResult> ApplyAsync(ApplicationFiles files, CancellationToken cancel = default) =>
        await ApplyAsync(await ReadAsync(files, cancel, looksUp: true), cancel);

    public async Task<ApplyResult> PlanAsync(ApplicationFiles files, CancellationToken cancel = default)
    {
        var conversion = await ReadAsync(files, cancel, looksUp: true);
        return new ApplyResult([.. (await PlanChangesAsync(conversion, cancel)).Changes], WarningsOf(conversion));
    }

    public async Task<ApplyResult> DeleteAsync(ApplicationFiles files, bool volumes = false, CancellationToken cancel = default) =>
        await DeleteAsync(await ReadAsync(files, cancel), volumes, cancel);

    public async Task WaitAsync(
        ApplicationFiles files, TimeSpan timeout, IProgress<string>? progress = null, CancellationToken cancel = default)
    {
        var applications = (await ReadAsync(files, cancel)).Applications;
        var limit = timeout == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : timeout;
        var outcome = await ReadinessWait.RunAsync(
            store, applications, limit, (name, now) => progress?.Report($"{name}: {now.Message}"), cancel);
        if (outcome.Lines.Count == 0) return;
        var lines = string.Join('\n', outcome.Lines);
        throw outcome.HasFailed
            ? new GossipRefusedException($"The application has failed:\n{lines}")
            : new TimeoutException($"The application is not ready after {timeout.TotalSeconds:0} s:\n{lines}");
    }

    public async Task<string> ConvertAsync(ApplicationFiles files, CancellationToken cancel = default) =>
        (await ReadAsync(files, cancel, looksUp: true)).ToYaml();

    /// <param name="conversion">Has passed <see cref="Validate"/>.</param>
    public async Task<ApplyResult> ApplyAsync(Conversion conversion, CancellationToken cancel)
    {
        var plan = await PlanChangesAsync(conversion, cancel);
        var warnings = WarningsOf(conversion);
        foreach (var warning in warnings) LogWarning(warning);
        return new ApplyResult(await PerformAsync(plan, cancel), warnings);
    }

    /// <param name="conversion">Has passed <see cref="Validate"/>.</param>
    public async Task<ApplyResult> DeleteAsync(Conversion conversion, bool volumes, CancellationToken cancel) =>
        new(await PerformAsync(await ChangePlan.OfDeleteAsync(store, conversion.Applications, volumes, cancel), cancel), []);

    /// <exception cref="GossipRefusedException">With every error.</exception>
    public Conversion Validate(Conversion conversion, string defaultNamespace)
    {
        var set = store.Validate(conversion.ToSet(), defaultNamespace);
        foreach (var fault in set.Faults) conversion.Diagnostics.Error(fault);
        foreach (var warning in set.Warnings) conversion.Diagnostics.Warn(warning);
        ThrowIfInvalid(conversion.Diagnostics);
        return conversion;
    }

    async Task<ChangePlan> PlanChangesAsync(Conversion conversion, CancellationToken cancel)
    {
        foreach (var application in conversion.Applications.Where(application => application.HasUserContent))
        {
            var @namespace = await store.FindAsync(new("Namespace", "", application.Namespace), cancel);
            foreach (var manifest in application.Objects)
                if (UserPods.Check(manifest.Root, @namespace) is { } problem)
                    conversion.Diagnostics.Error(manifest.Fault("", FaultReason.Invalid, problem));
        }
        // Every host applies at every start. That must not run a finished migration again, or restart what has stopped.
        var plan = await ChangePlan.OfApplyAsync(store, conversion.Applications, conversion.Diagnostics, restartsEnded: false, cancel);
        ThrowIfInvalid(conversion.Diagnostics);
        return plan;
    }

    async Task<List<ObjectChange>> PerformAsync(ChangePlan plan, CancellationToken cancel)
    {
        List<ObjectChange> changes = [];
        await new Applier(store, LogWarning).PerformAsync(plan, changes.Add, cancel);
        return changes;
    }

    /// <param name="looksUp">False where only the objects' names matter.</param>
    async Task<Conversion> ReadAsync(ApplicationFiles files, CancellationToken cancel, bool looksUp = false)
    {
        var input = InputFiles.Read(files.Paths, files.Files);
        ThrowIfInvalid(input.Diagnostics);
        await new NodeGossip(node).JoinedAsync(cancel);
        var applied = await new Applier(store).ReadAppliedAsync(files.Options.Namespace, cancel);
        var conversion = Conversion.Of(input, files.Options, applied, builds: null, awaitsFacts: true);
        if (looksUp && conversion.Project is { } project)
        {
            var facts = await new ProjectLookup(new NodeProjectCluster(node, store), input.Files, project).FindAsync(pull: false, cancel);
            conversion = Conversion.Of(input, files.Options, applied, builds: null, facts: facts);
        }
        if (looksUp) await Units.UnitState.KeepNodesAsync(conversion.Applications, new NodeProjectCluster(node, store), cancel);
        // A file that is applied at every start cannot mean the version that it was once exported with.
        foreach (var manifest in conversion.Objects) manifest.Metadata?.RemoveWhere((field, _) => field is "resourceVersion" or "uid");
        return Validate(conversion, files.Options.Namespace ?? ObjectMeta.DefaultNamespace);
    }

    static string[] WarningsOf(Conversion conversion) => [.. conversion.Diagnostics.Warnings.Select(warning => warning.ToString())];

    static void ThrowIfInvalid(Diagnostics diagnostics)
    {
        if (diagnostics.Errors.Count > 0)
            throw new GossipRefusedException($"The files are invalid, so nothing was changed:\n{string.Join('\n', diagnostics.Errors)}");
    }

    [LoggerMessage(151, LogLevel.Warning, "{Warning}")]
    partial void LogWarning(string warning);
}
