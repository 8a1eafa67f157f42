using Gossip.Core.Kinds;
using Gossip.Core.Pods.Configuration;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Core.Sleep;

/// <summary>
/// A running pod outlives its ConfigMaps, Secrets and ServiceAccount, but could not start again. So when a sleeper loses one, each node
/// keeps the last version in memory. The sleeper wakes with that, and stays awake until the object is back.
/// </summary>
/// <param name="hasTokens">Whether pods get tokens for their ServiceAccounts.</param>
sealed class MissingConfig(Catalog catalog, bool hasTokens)
{
    /// <summary>The object may be about to be created again, or its workload to be deleted too.</summary>
    static readonly TimeSpan WakeDelay = TimeSpan.FromSeconds(3);

    readonly ConfigObjects objects = new(catalog);
    readonly Dictionary<Uid, Finding> findings = []; // a cache; looked up only

    sealed record Finding(PodTemplate Template, ObjectName[] Missing, Instant Since);

    public static bool IsConfig(ObjectName name) => ObjectKinds.Of(name) is ConfigMapKind or SecretKind or ServiceAccountKind;

    public void Forget(Uid workload) => findings.Remove(workload);

    public bool IsAnyMissing(Sleeper sleeper, Instant now) => Find(sleeper, now).Missing.Length > 0;

    /// <summary>Why it must be awake; null if it need not.</summary>
    public string? ObstacleOf(Sleeper sleeper, Instant now) =>
        Find(sleeper, now) is { Missing: [var name, ..] } found
        && (sleeper.State.Phase != SleepPhase.Asleep || now >= found.Since + WakeDelay)
            ? $"it could not start again, because the {name.Kind} {name.Name} or one of its keys is gone; restore that"
            : null;

    /// <returns>Whether the change concerns the sleeper.</returns>
    public bool OnChanged(Sleeper sleeper, ObjectBirth changed, Row? before, Instant now)
    {
        if (!sleeper.Template.Uses(changed.Name) && changed.Name != AccountOf(sleeper)) return false;
        Forget(sleeper.Uid);
        if (catalog.Find(sleeper.Uid) is not { } workload) return false;
        if (!Find(sleeper, now).Missing.Contains(changed.Name) || before is null) return true;
        var last = new CatalogObject { Uid = before.Uid, Birth = changed };
        last.Take(before);
        workload.RemovedConfig ??= [];
        workload.RemovedConfig.TryAdd(changed.Name, last);
        return true;
    }

    /// <summary>Also drops the versions that the sleeper no longer lacks.</summary>
    Finding Find(Sleeper sleeper, Instant now)
    {
        if (findings.TryGetValue(sleeper.Uid, out var known) && ReferenceEquals(known.Template, sleeper.Template)) return known;
        var found = findings[sleeper.Uid] = new Finding(sleeper.Template, [.. Search(sleeper)], now);
        if (catalog.Find(sleeper.Uid)?.RemovedConfig is { } removed)
            foreach (var name in removed.Keys.Except(found.Missing).ToArray()) removed.Remove(name);
        return found;
    }

    IEnumerable<ObjectName> Search(Sleeper sleeper)
    {
        var template = sleeper.Template;
        var @namespace = sleeper.Name.Namespace;
        foreach (var keys in ConfigUse.Of(template).GroupBy(use => use.From, use => use.Key))
        {
            var name = new ObjectName(ConfigObjects.KindOf(keys.Key), @namespace, keys.Key.Name);
            if (keys.Key.Optional || IsFilledByNode(name)) continue;
            if (objects.Find(keys.Key, @namespace) is not { } values || !keys.OfType<string>().All(values.ContainsKey)) yield return name;
        }
        var needsToken = template.LeavesTokenToNode
            || template.Volumes.OfType<FilesVolume>().Any(files => files.Sources.Any(source => source is TokenSource));
        if (hasTokens && needsToken && objects.AccountUid(@namespace, template.ServiceAccount) is null) yield return AccountOf(sleeper);
    }

    bool IsFilledByNode(ObjectName name) =>
        name.Name == ApiAccess.AuthorityMap || catalog.Find(name) is { } found && TokenSecret.AccountOf(found.Json) is not null;

    static ObjectName AccountOf(Sleeper sleeper) => new(ServiceAccountKind.Kind, sleeper.Name.Namespace, sleeper.Template.ServiceAccount);
}
