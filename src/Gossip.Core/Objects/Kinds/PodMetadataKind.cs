using System.Globalization;
using Gossip.Core.Primitives;

namespace Gossip.Core.Kinds;

/// <summary>
/// A derived pod has no object, so the labels and annotations that somebody writes to it are kept in one of this kind. It is named after
/// one instance of the pod, which owns it. As an object, it is ordered, merged and collected like any other.
/// </summary>
sealed class PodMetadataKind : ObjectKind
{
    public const string Kind = "PodMetadata.gossip.dev", ApiVersion = "gossip.dev/v1";

    public override KindRole Role => KindRole.PodMetadata;

    public static ObjectName NameOf(string @namespace, PodRun run) => new(Kind, @namespace, string.Create(
        CultureInfo.InvariantCulture, $"{run.Pod.Workload}.{run.Pod.Key.Value}.{run.Pod.Template}.{run.Epoch.Value}"));

    /// <summary>Null for a name of another form.</summary>
    public static PodRun? RunOf(ObjectName name) =>
        name.Name.Split('.') is [var uid, var keyText, var templateText, var epochText] && Uid.TryParse(uid) is { } workload
        && ulong.TryParse(keyText, CultureInfo.InvariantCulture, out var key)
        && ulong.TryParse(templateText, CultureInfo.InvariantCulture, out var template)
        && uint.TryParse(epochText, CultureInfo.InvariantCulture, out var epoch)
            ? new PodRun(new PodId(workload, new SlotKey(key), template), new Epoch(epoch))
            : null;
}
