using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Backups;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.View;

namespace Gossip.Volumes.Backups;

/// <summary>The claims whose volumes backups leave out, as <c>NAMESPACE/NAME</c> or <c>NAMESPACE/*</c>.</summary>
sealed record VolumeExclusions(IReadOnlyList<string> Claims)
{
    /// <summary>With the value <c>true</c> on a claim or its namespace, it has the same effect.</summary>
    public const string Label = "velero.io/exclude-from-backup";

    /// <summary>Of the settings' Secret. It is no key there, because release 0.3.0 rejects keys that it does not know.</summary>
    const string Annotation = "gossip.dev/exclude-volumes";

    public static VolumeExclusions Of(ClusterView view)
    {
        var annotations = JsonTexts.TryParse(view.ObjectIndex.Find(BackupSchedule.Settings)?[Fields.Annotations] ?? default);
        var text = annotations is { } all ? JsonTexts.Text(all, Annotation) : null;
        return new VolumeExclusions((text ?? "").Split(' ', StringSplitOptions.RemoveEmptyEntries));
    }

    public bool Contains(string claim) => Claims.Contains(claim) || Claims.Contains($"{claim.Split('/')[0]}/*");

    public ObjectField ToField() =>
        new(Fields.Annotations, Encoding.UTF8.GetBytes(new JsonObject { [Annotation] = string.Join(' ', Claims) }.ToJsonString()));
}
