using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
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
        foreach (var write in plan.Writes.Where(write => !IsNamespace(write))) report(await WriteAsync(write, cancel));
        foreach (var removal in plan.Removals)
            if (removal.Action == ObjectAction.Kept || await store.DeleteAsync(removal.Name, cancel))
                report(new(removal.Name, removal.Action));
        foreach (var (stored, after) in pending)
        {
            if (after is null) await store.DeleteAsync(stored.StoredAs, cancel);
            else await StoreAsync(stored, after, cancel);
        }
        foreach (var component in plan.Components) report(component);
    }

    static bool IsNamespace(PlannedChange write) => write.Name.Kind == "Namespace";

    async Task StoreAsync(Inventory? stored, Inventory wanted, CancellationToken cancel)
    {
        var (present, document) = (stored?.ToConfigMap(), wanted.ToConfigMap());
        if (!JsonNode.DeepEquals(present, document)) await WriteAsync(new(wanted.StoredAs, default, document, present), cancel);
    }

    async Task<ObjectChange> WriteAsync(PlannedChange change, CancellationToken cancel)
    {
        var (name, present, started) = (change.Name, change.Present, store.Time.GetTimestamp());
        var wasDeleted = false;
        for (var attempt = 1; ; attempt++)
        {
            var (action, document) = ObjectUpdate.Decide(change.Wanted!, present);
            if (action == ObjectAction.Recreated) wasDeleted |= await store.DeleteAsync(name, cancel);
            else if (!ObjectUpdate.IsDeleting(present) && await TryAsync(name, action, document, cancel))
                return new(name, wasDeleted ? ObjectAction.Recreated : action);
            if (store.Time.GetElapsedTime(started) > MaxWait)
                throw new GossipRefusedException(ObjectUpdate.IsDeleting(present)
                    ? $"{name} is still being deleted: apply again when it is gone"
                    : $"{name} keeps being changed by someone else: apply again");
            if (attempt == QuietAttempts && ObjectUpdate.IsDeleting(present)) waiting?.Invoke(name);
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
