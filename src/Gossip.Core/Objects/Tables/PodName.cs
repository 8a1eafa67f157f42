using System.Globalization;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;

namespace Gossip.Core.Tables;

/// <summary>
/// What people call a pod: a bare one by its object's name, others as their kind says or <c>WORKLOAD-HASH-ORDINAL</c>, the hash being the
/// first half of their template's. In parts, which every slot has anyway: so it is found by its name, and no node keeps a text for each.
/// </summary>
/// <param name="Template">Null for a name of another form, all of which is in <paramref name="Workload"/>.</param>
readonly record struct PodName(string Namespace, string Workload, uint? Template, int Ordinal)
{
    const int HashDigits = 8;

    public const string EndingMark = "-run";

    public static PodName Of(Slot slot) => slot.Instance is { } instance ? new(slot.Workload.Namespace, instance.PodName, null, 0) : Of(
        slot.Workload, slot.Renamed == 0 ? slot.Id : slot.Id with { Template = StableHash.Mix(slot.Id.Template, slot.Renamed) },
        slot.IsSinceV3);

    /// <param name="isSinceV3">The workload's <see cref="ObjectBirth.IsSinceV3"/>.</param>
    public static PodName Of(ObjectName workload, PodId pod, bool isSinceV3 = false) => PodKind.IsOf(workload)
        ? Of(workload.Namespace, workload.Name)
        : ObjectKinds.WorkloadOf(workload)?.NameOf(workload, pod) is { } own ? Of(workload.Namespace, own)
        : new PodName(workload.Namespace, Shorten(workload.Name, pod.Ordinal, isSinceV3), (uint)(pod.Template >> 32), pod.Ordinal);

    /// <summary>The pod's name must fit a host name, as in Kubernetes. A name that is cut ends in its hash, so two stay apart.</summary>
    static string Shorten(string workload, int ordinal, bool isSinceV3)
    {
        var max = Wire.Limits.Label - HashDigits - "--0".Length;
        for (; ordinal >= 10; ordinal /= 10) max--;
        if (workload.Length <= max || !isSinceV3 && WasValidBeforeV3(workload)) return workload;
        var end = string.Create(CultureInfo.InvariantCulture, $"-{(uint)StableHash.Of(workload):x8}");
        return workload[..(max - end.Length)].TrimEnd('.') + end;
    }

    /// <summary>Release 0.2.0 shortened no names, so pods of such a workload may be running under their long ones.</summary>
    static bool WasValidBeforeV3(ReadOnlySpan<char> workload)
    {
        const int CronSuffix = 12; // a CronJob adds the minute and second to the names of its Jobs
        foreach (var label in workload.Split('.'))
            if (workload[label].Length > Wire.Limits.Label + CronSuffix) return false;
        return true;
    }

    /// <summary>Two names are equal as texts exactly when their parts are.</summary>
    public static PodName Of(string @namespace, string name)
    {
        var last = name.LastIndexOf('-');
        var first = last - HashDigits - 1;
        if (first > 0 && name[first] == '-'
            && uint.TryParse(
                name.AsSpan(first + 1, HashDigits), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var template)
            && int.TryParse(name.AsSpan(last + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var ordinal)
            && new PodName(@namespace, name[..first], template, ordinal) is var derived && derived.ToString() == name) return derived;
        return new PodName(@namespace, name, null, 0);
    }

    /// <summary>The name of an instance that is still ending while the next one has the pod's name.</summary>
    public static string OfEnding(string name, Epoch run) => $"{name}{EndingMark}{run}";

    /// <summary>The reverse; null for any other name.</summary>
    public static (string Name, Epoch Run)? SplitEnding(string name) =>
        name.LastIndexOf(EndingMark, StringComparison.Ordinal) is > 0 and var at
        && uint.TryParse(name.AsSpan(at + EndingMark.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var epoch)
            ? (name[..at], new Epoch(epoch))
            : null;

    public ObjectName ToObjectName() => new(PodKind.Kind, Namespace, ToString());

    public override string ToString() => Template is { } template
        ? string.Create(CultureInfo.InvariantCulture, $"{Workload}-{template:x8}-{Ordinal}")
        : Workload;
}
