using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Manifests;
using Gossip.Node;

namespace Gossip.Formats.Applying;

/// <summary>
/// Performs a <see cref="ChangePlan"/>. Several callers may perform the same one at once, and an interrupted one can be repeated.
/// </summary>
/// <param name="waiting">Hears of each object whose predecessor takes a while to be deleted.</param>
sealed class Applier(IObjectStore store, Action<ObjectName>? waiting = null)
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
        // An object is listed before it is created and until it is deleted, so an interruption leaves none behind.
        List<(Inventory Stored, Inventory? After)> pending = [];
        foreach (var (before, after) in plan.Inventories)
        {
            var both = after is null ? before : after with { Objects = [.. after.Objects.Union(before?.Objects ?? [])] };
            if (both is null) continue;
            await StoreAsync(before, both, cancel);
            pending.Add((both, after));
        }
        // A renamed database must have stopped before its successor opens the same files.
        var claims = plan.Writes.SelectMany(write => ClaimsOf(write.Name, write.Wanted)).ToHashSet();
        var first = plan.Removals.FindAll(old => old.Action == ObjectAction.Deleted && claims.Overlaps(ClaimsOf(old.Name, old.Present)));
        await RemoveAsync(first, report, cancel);
        foreach (var old in first) await AwaitDeletionAsync(old.Name, cancel);
        foreach (var write in plan.Writes.Where(write => !IsNamespace(write))) report(await WriteAsync(write, cancel));
        await RemoveAsync(plan.Removals.Except(first), report, cancel);
        foreach (var (stored, after) in pending)
        {
            if (after is null) await store.DeleteAsync(stored.StoredAs, cancel);
            else await StoreAsync(stored, after, cancel);
        }
        foreach (var component in plan.Components) report(component);
    }

    static bool IsNamespace(PlannedChange write) => write.Name.Kind == "Namespace";

    static IEnumerable<(string Namespace, string Claim)> ClaimsOf(ObjectName name, JsonObject? workload)
    {
        var spec = workload.Below("spec", "jobTemplate", "spec") ?? workload.Below("spec");
        return ((spec.Below("template", "spec") ?? spec).Below("volumes") as JsonArray ?? [])
            .Select(volume => (name.Namespace, Claim: volume.Below("persistentVolumeClaim", "claimName").AsText()))
            .Where(mounted => mounted.Claim.Length > 0);
    }

    async Task RemoveAsync(IEnumerable<PlannedChange> removals, Action<ObjectChange> report, CancellationToken cancel)
    {
        foreach (var removal in removals)
            if (removal.Action == ObjectAction.Kept || await store.DeleteAsync(removal.Name, cancel))
                report(new(removal.Name, removal.Action));
    }

    /// <summary>A deleted workload exists until its pods have ended.</summary>
    async Task AwaitDeletionAsync(ObjectName name, CancellationToken cancel)
    {
        var started = store.Time.GetTimestamp();
        for (var attempt = 1; ObjectUpdate.IsDeleting(await store.FindAsync(name, cancel)); attempt++)
        {
            if (store.Time.GetElapsedTime(started) > MaxWait)
                throw new GossipRefusedException($"{name} is still being deleted: apply again when it is gone");
            if (attempt == QuietAttempts) waiting?.Invoke(name);
            await Task.Delay(RetryDelay, store.Time, cancel);
        }
    }

    async Task StoreAsync(Inventory? stored, Inventory wanted, CancellationToken cancel)
    {
        var (present, document) = (stored?.ToConfigMap(), wanted.ToConfigMap());
        if (!JsonNode.DeepEquals(present, document)) await WriteAsync(new(wanted.StoredAs, default, document, present), cancel);
    }

    async Task<ObjectChange> WriteAsync(PlannedChange change, CancellationToken cancel)
    {
        var (name, present, started) = (change.Name, change.Present, store.Time.GetTimestamp());
        var wasDeleted = false;
        while (true)
        {
            if (ObjectUpdate.IsDeleting(present))
            {
                await AwaitDeletionAsync(name, cancel);
                (present, started) = (await store.FindAsync(name, cancel), store.Time.GetTimestamp());
            }
            var (action, document) = ObjectUpdate.Decide(change.Wanted!, present);
            if (action == ObjectAction.Recreated) wasDeleted |= await store.DeleteAsync(name, cancel);
            else if (await TryAsync(name, action, document, cancel)) return new(name, wasDeleted ? ObjectAction.Recreated : action);
            if (store.Time.GetElapsedTime(started) > MaxWait)
                throw new GossipRefusedException($"{name} keeps being changed by someone else: apply again");
            await Task.Delay(RetryDelay, store.Time, cancel);
            present = await store.FindAsync(name, cancel);
        }
    }

    Task<bool> TryAsync(ObjectName name, ObjectAction action, JsonObject document, CancellationToken cancel) => action switch
    {
        ObjectAction.Created => store.CreateAsync(name, document, cancel),
        ObjectAction.Replaced => store.ReplaceAsync(name, document, cancel),
        _ => Task.FromResult(true),
    };
}
