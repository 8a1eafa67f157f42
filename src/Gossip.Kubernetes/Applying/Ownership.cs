using System.Text.Json.Nodes;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Patching;

namespace Gossip.Kubernetes.Applying;

/// <summary>
/// Who owns which fields of an object. It is kept from the first server-side apply on: what is only ever written in other ways has no
/// <c>managedFields</c>, and costs nobody their memory.
/// </summary>
static class Ownership
{
    /// <summary>Owns what was there before anybody applied.</summary>
    public const string BeforeFirstApply = "before-first-apply";

    const string LastApplied = "kubectl.kubernetes.io/last-applied-configuration", Kubectl = "kubectl";

    /// <summary>That are reported.</summary>
    const int MaxConflicts = 1_000;

    /// <summary>An owned field is a value of the object, and another in its managedFields.</summary>
    const int MaxOwnedFields = ManifestLimits.RequestNodes / 2;

    /// <summary>The entries after somebody replaced a document: who changes a field owns it from then on.</summary>
    public static JsonArray AfterUpdate(JsonObject before, JsonObject after, FieldManager by, ServedKind kind, DateTimeOffset now)
    {
        var all = ManagedFields.AllOf(before);
        if (all.Count == 0) return [];
        all = [.. all.Select(one => one with { Fields = OwnedFields.Reshape(one.Fields, Shape.Of(kind)) })];
        // The document after is in the spelling of a write, which lacks what is only shown.
        var shown = by.Subresource == ManifestMapper.Status ? before : TokenVolume.AsIn(before, kind.AsShown(before));
        var (changed, gone) = OwnedFields.Compare(UsersOf(shown, by.Subresource), UsersOf(after, by.Subresource), Shape.Of(kind));
        if (changed.IsEmpty && gone.IsEmpty) return ManagedFields.ToJson(all);
        var lost = changed.Or(gone);
        var mine = all.FirstOrDefault(one => one.Manager == by)?.Fields ?? new FieldSet();
        return ManagedFields.ToJson([
            .. all.Where(one => one.Manager != by).Select(one => one with { Fields = one.Fields.Without(lost) }),
            new ManagedFields(by, kind.ApiVersion, TimeOf(now), mine.Without(gone).Or(changed)),
        ]);
    }

    /// <summary>Lays an applied configuration over an object, or says with whom it is in conflict.</summary>
    /// <param name="live">As shown; null to create it.</param>
    /// <param name="force">Takes the fields from whoever owns them.</param>
    /// <exception cref="BadPatch">There are too many fields.</exception>
    public static (JsonObject? Applied, IReadOnlyList<FieldConflict> Conflicts) Apply(
        JsonObject? live, JsonObject config, FieldManager by, bool force, ServedKind kind, DateTimeOffset now)
    {
        var shape = Shape.Of(kind);
        var wanted = OwnedFields.Of(UsersOf(config, by.Subresource), shape);
        wanted.IsIn = false; // nobody owns the object itself
        // An apply that owns nothing is no reason to begin tracking.
        var all = live is null || wanted.IsEmpty && ManagedFields.AllOf(live).Count == 0 ? [] : EntriesOf(live, by, kind, now);
        all = [.. all.Select(one => one with { Fields = OwnedFields.Reshape(one.Fields, shape) })];
        if (wanted.CountSteps() + all.Where(one => one.Manager != by).Sum(one => one.Fields.CountSteps()) > MaxOwnedFields)
            throw new BadPatch($"the object would have more than {MaxOwnedFields} managed fields: use a merge patch", isMalformed: false);
        var merged = live is null ? (JsonObject)config.DeepClone() : (JsonObject)OwnedFields.Merge(live, config, shape);
        if (live is not null)
        {
            var changed = ChangedBy(live, merged, by.Subresource, kind);
            var others = all.Where(one => one.Manager != by).Select(one => (Owner: one, Contested: one.Fields.And(changed))).ToArray();
            var conflicts = others.Where(one => !one.Contested.IsEmpty).SelectMany(
                one => one.Contested.Paths().Select(path =>
                    new FieldConflict(one.Owner.Manager.Name, one.Owner.ApiVersion, path))).Take(MaxConflicts).ToArray();
            if (conflicts.Length > 0 && !force) return (null, conflicts);
            all = [.. all.Where(one => one.Manager == by),
                .. others.Select(one => one.Owner with { Fields = one.Owner.Fields.Without(one.Contested) })];
            if (all.FirstOrDefault(one => one.Manager == by) is { } before)
            {
                var kept = all.Where(one => one.Manager != by).Aggregate(wanted.Or(new()), (fields, one) => fields.Add(one.Fields));
                OwnedFields.Remove(merged, before.Fields.Without(wanted), kept, shape);
            }
            FollowLastApplied(merged, config, by);
        }
        var metadata = (JsonObject)merged["metadata"]!;
        metadata.Remove("managedFields");
        var mine = all.FirstOrDefault(one => one.Manager == by);
        // An apply that changes nothing leaves no trace: not even a time.
        var isSame = mine is not null && mine.Fields.Without(wanted).IsEmpty && wanted.Without(mine.Fields).IsEmpty
            && JsonNode.DeepEquals(UsersOf(live!, by.Subresource), UsersOf(kind.AsShown(merged), by.Subresource));
        metadata["managedFields"] = ManagedFields.ToJson([
            .. all.Where(one => one.Manager != by), isSame ? mine! : new ManagedFields(by, kind.ApiVersion, TimeOf(now), wanted),
        ]);
        return (merged, []);
    }

    /// <summary>The fields that an apply sets to other values. One that only lacks a default, or is spelled otherwise, is not.</summary>
    static FieldSet ChangedBy(JsonObject live, JsonObject merged, string subresource, ServedKind kind)
    {
        var (shape, before) = (Shape.Of(kind), UsersOf(live, subresource));
        var (written, _) = OwnedFields.Compare(before, UsersOf(merged, subresource), shape);
        if (written.IsEmpty) return written;
        var (changed, gone) = OwnedFields.Compare(before, UsersOf(kind.AsShown(merged), subresource), shape);
        return written.And(changed.Or(gone));
    }

    /// <summary>What managers may own: without what names the object, and what a server sets.</summary>
    static JsonObject UsersOf(JsonObject root, string subresource)
    {
        if (subresource == ManifestMapper.Status)
            return root[subresource] is { } part ? new JsonObject { [subresource] = part.DeepClone() } : [];
        var users = (JsonObject)root.DeepClone();
        foreach (var field in (string[])["apiVersion", "kind", "status"]) users.Remove(field);
        if (users["metadata"] is not JsonObject metadata) return users;
        foreach (var field in DocumentFields.ServerSet) metadata.Remove(field);
        if (metadata.Count == 0) users.Remove("metadata");
        return users;
    }

    /// <summary>
    /// The first apply finds no entries. What kubectl applied before, in the client's way, is the applying kubectl's own: so it may change
    /// and drop it. All else belongs to those before.
    /// </summary>
    static IReadOnlyList<ManagedFields> EntriesOf(JsonObject live, FieldManager by, ServedKind kind, DateTimeOffset now)
    {
        if (ManagedFields.AllOf(live) is { Count: > 0 } all) return all;
        var (shape, time) = (Shape.Of(kind), TimeOf(now));
        var own = by.Name == Kubectl && LastAppliedOf(live) is { } config ? OwnedFields.Of(UsersOf(config, ""), shape) : new FieldSet();
        // What this server filled in must go with the item that kubectl drops, so nobody else owns it.
        var written = own.IsEmpty ? live : Defaults.Without(live, kind.Model);
        if (!own.IsEmpty && kind is ServiceKind)
            foreach (var port in (written.Below("spec", "ports") as JsonArray ?? []).OfType<JsonObject>()) port.Remove("nodePort");
        var others = OwnedFields.Of(UsersOf(written, ""), shape).Without(own);
        own.IsIn = false; // nobody owns the object itself, even an empty one
        others.IsIn = false;
        return [
            new ManagedFields(by with { Subresource = "" }, kind.ApiVersion, time, own),
            new ManagedFields(new FieldManager(BeforeFirstApply, false, ""), kind.ApiVersion, time, others),
        ];
    }

    static JsonObject? LastAppliedOf(JsonObject live)
    {
        try
        {
            return live.Below("metadata", "annotations", LastApplied).AsText() is { Length: > 0 } text
                ? JsonNode.Parse(text) as JsonObject : null;
        }
        catch (System.Text.Json.JsonException)
        {
            return null; // somebody else's text
        }
    }

    /// <summary>Who goes back to applying in the client's way finds there what was applied last.</summary>
    static void FollowLastApplied(JsonObject merged, JsonObject config, FieldManager by)
    {
        if (by is not { Name: Kubectl, Subresource: "" }) return;
        if (merged.Below("metadata", "annotations") is JsonObject annotations && annotations.ContainsKey(LastApplied))
            annotations[LastApplied] = config.ToJsonString(JsonBytes.PlainOptions) + "\n";
    }

    static string TimeOf(DateTimeOffset now) => ShownTime.Of(now.ToUnixTimeMilliseconds());
}

/// <summary>A field that somebody applies with another value than its owner's.</summary>
readonly record struct FieldConflict(string Manager, string ApiVersion, string Path);
