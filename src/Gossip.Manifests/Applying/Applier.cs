using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Applying;

/// <summary>
/// Performs a <see cref="ChangePlan"/>. Several callers may perform the same one at once, and an interrupted one can be repeated.
/// </summary>
/// <param name="note">Hears of long waits, and of a previous version that could not be saved.</param>
sealed class Applier(IObjectStore store, Action<string>? note = null)
{
    const int QuietAttempts = 5;
    static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);

    /// <summary>For an object of the same name to finish its deletion.</summary>
    static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(2);

    /// <summary>The inventories that converters may read.</summary>
    public async Task<IReadOnlyList<Inventory>> ReadAppliedAsync(string? @namespace, CancellationToken cancel)
    {
        List<Inventory> all = [];
        foreach (var each in ((string[])[@namespace ?? ObjectMeta.DefaultNamespace, Inventory.ComponentsNamespace]).Distinct())
            all.AddRange(await store.InventoriesAsync(each, cancel));
        return all;
    }

    /// <exception cref="GossipRefusedException">An object could not be written in time.</exception>
    public async Task PerformAsync(ChangePlan plan, Action<ObjectChange> report, CancellationToken cancel)
    {
        foreach (var write in plan.Writes.Where(IsNamespace)) report(await WriteAsync(write, cancel));
        if (!plan.IsRollback) await SaveVersionsAsync(plan, cancel);
        // An object is listed before it is created and until it is deleted, so an interruption leaves none behind.
        List<(Inventory Stored, Inventory? After)> pending = [];
        foreach (var (before, after) in plan.Inventories)
        {
            var both = after is null ? before : after with { Objects = [.. after.Objects.Union(before?.Objects ?? [])] };
            if (before is not null && both!.Revision != before.Revision) both = both with { Revision = before.Revision, IsPending = true };
            if (both is null) continue;
            await StoreAsync(before, both, cancel);
            pending.Add((both, after));
        }
        // A renamed database must have stopped before its successor opens the same files.
        var claims = plan.Writes.SelectMany(write => ClaimsOf(write.Name, write.Wanted)).ToHashSet();
        var first = plan.Removals.FindAll(old => old.Action == ObjectAction.Deleted && claims.Overlaps(ClaimsOf(old.Name, old.Present)));
        await RemoveAsync(first, report, cancel);
        foreach (var old in first) await AwaitDeletionAsync(old.Name, cancel);
        foreach (var batch in BatchesOf(plan.Writes.Where(write => !IsNamespace(write))))
            await Overlapping.RunAsync(batch, write => WriteAsync(write, cancel), (_, change) => report(change));
        await RemoveAsync(plan.Removals.Except(first), report, cancel);
        // An interrupted rollback can be repeated only while the version that it restores is still saved.
        if (plan.IsRollback) await SaveVersionsAsync(plan, cancel);
        foreach (var (stored, after) in pending)
        {
            if (after is null && (stored.Revision > 0 || stored.IsPending))
                await TryAsync(PreviousVersion.DeleteAsync(store, stored, cancel), $"the previous version of {stored.Name} remains");
            if (after is null) await store.DeleteAsync(stored.StoredAs, cancel);
            else await StoreAsync(stored, after, cancel);
        }
        foreach (var component in plan.Components) report(component);
    }

    async Task SaveVersionsAsync(ChangePlan plan, CancellationToken cancel)
    {
        foreach (var version in plan.ReplacedVersions)
            await TryAsync(
                version.SaveAsync(store, secret => WriteAsync(secret, cancel), cancel),
                $"the previous version of {version.Inventory.Name} was not saved, so it cannot be rolled back");
    }

    /// <summary>An apply must not fail because its user may not write Secrets, or has no quota left for one.</summary>
    async Task TryAsync(Task optional, string consequence)
    {
        try
        {
            await optional;
        }
        catch (Exception failed) when (failed is not OperationCanceledException)
        {
            note?.Invoke($"warning: {consequence}: {failed.Message}");
        }
    }

    static bool IsNamespace(PlannedChange write) => write.Name.Kind == "Namespace";

    static IEnumerable<(string Namespace, string Claim)> ClaimsOf(ObjectName name, JsonObject? workload)
    {
        var spec = workload.Below("spec", "jobTemplate", "spec") ?? workload.Below("spec");
        return ((spec.Below("template", "spec") ?? spec).Below("volumes") as JsonArray ?? [])
            .Select(volume => (name.Namespace, Claim: volume.Below("persistentVolumeClaim", "claimName").AsText()))
            .Where(mounted => mounted.Claim.Length > 0);
    }

    /// <summary>Many neighbours of one kind form a batch, unless their order matters, as for Services that take ports.</summary>
    static IEnumerable<PlannedChange[]> BatchesOf(IEnumerable<PlannedChange> changes)
    {
        List<List<PlannedChange>> batches = [];
        foreach (var change in changes)
        {
            var isIndependent = change.Name.Kind is "Pod" or "Deployment" or "ConfigMap" or "Secret";
            if (isIndependent && batches is [.., var last] && last[0].Name.Kind == change.Name.Kind) last.Add(change);
            else batches.Add([change]);
        }
        return batches.SelectMany(Overlapping.BatchesOf);
    }

    async Task RemoveAsync(IEnumerable<PlannedChange> removals, Action<ObjectChange> report, CancellationToken cancel)
    {
        foreach (var batch in BatchesOf(removals))
            await Overlapping.RunAsync(batch, removal => RemoveAsync(removal, cancel), (removal, wasThere) =>
            {
                if (wasThere) report(new(removal.Name, removal.Action));
            });
    }

    /// <returns>False if the object was gone already.</returns>
    async Task<bool> RemoveAsync(PlannedChange removal, CancellationToken cancel)
    {
        if (removal.KeepsFiles == false)
        {
            var claim = removal.Present!.DeepClone().AsObject().WithAnnotation(ReleasedVolume.AnonymousAnnotation, "false");
            claim["metadata"]!.AsObject().Remove("resourceVersion");
            await WriteAsync(PlannedChange.Verbatim(removal.Name, claim, removal.Present), cancel);
        }
        return removal.Action == ObjectAction.Kept || await store.DeleteAsync(removal.Name, cancel);
    }

    /// <summary>A deleted workload exists until its pods have ended.</summary>
    async Task AwaitDeletionAsync(ObjectName name, CancellationToken cancel)
    {
        var started = store.Time.GetTimestamp();
        for (var attempt = 1; ObjectUpdate.IsDeleting(await store.FindAsync(name, cancel)); attempt++)
        {
            if (store.Time.GetElapsedTime(started) > MaxWait)
                throw new GossipRefusedException($"{name} is still being deleted: apply again when it is gone");
            if (attempt == QuietAttempts) note?.Invoke($"waiting until the old {name} is deleted");
            await Task.Delay(RetryDelay, store.Time, cancel);
        }
    }

    async Task StoreAsync(Inventory? stored, Inventory wanted, CancellationToken cancel)
    {
        var (present, document) = (stored?.ToConfigMap(), wanted.ToConfigMap());
        if (!JsonNode.DeepEquals(present, document))
            await WriteAsync(PlannedChange.Verbatim(wanted.StoredAs, document, present), cancel);
    }

    async Task<ObjectChange> WriteAsync(PlannedChange change, CancellationToken cancel)
    {
        var (name, started) = (change.Name, store.Time.GetTimestamp());
        JsonObject? predecessor = null;
        while (true)
        {
            if (ObjectUpdate.IsDeleting(change.Present))
            {
                await AwaitDeletionAsync(name, cancel);
                change = change with { Present = await store.FindAsync(name, cancel) };
                started = store.Time.GetTimestamp();
            }
            var (action, document) = ObjectUpdate.Decide(change, store.Matches, predecessor);
            var hasPrecondition = !change.IsVerbatim && ObjectUpdate.HasPrecondition(change.Wanted!);
            if (action == ObjectAction.Recreated)
            {
                if (await store.DeleteAsync(name, cancel)) predecessor = change.Present;
            }
            else if (await TryWriteAsync(name, action, document, hasPrecondition, cancel))
            {
                if (await RestartEndedAsync(change, cancel) && action == ObjectAction.Unchanged) action = ObjectAction.Restarted;
                return new(name, predecessor is null ? action : ObjectAction.Recreated);
            }
            else if (action == ObjectAction.Replaced && hasPrecondition)
                throw new GossipRefusedException(
                    $"{name} has been modified since it was read: remove resourceVersion and uid from the file, or read it again");
            if (store.Time.GetElapsedTime(started) > MaxWait)
                throw new GossipRefusedException($"{name} keeps being changed by someone else: apply again");
            await Task.Delay(RetryDelay, store.Time, cancel);
            change = change with { Present = await store.FindAsync(name, cancel) };
        }
    }

    Task<bool> TryWriteAsync(ObjectName name, ObjectAction action, JsonObject document, bool hasPrecondition, CancellationToken cancel) =>
        action switch
        {
            ObjectAction.Created => store.CreateAsync(name, document, cancel),
            ObjectAction.Replaced => store.ReplaceAsync(name, document, hasPrecondition, cancel),
            _ => Task.FromResult(true),
        };

    async Task<bool> RestartEndedAsync(PlannedChange change, CancellationToken cancel)
    {
        if (change.EndedPods.Count == 0) return false;
        // If the write has changed the template, the rollout replaces them.
        var ended = (await store.ReadinessAsync(change.Name, cancel)).EndedPods.Intersect(change.EndedPods).ToArray();
        foreach (var pod in ended) await store.DeleteAsync(new("Pod", change.Name.Namespace, pod), cancel);
        return ended.Length > 0;
    }
}
