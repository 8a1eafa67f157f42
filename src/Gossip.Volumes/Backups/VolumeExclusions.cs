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

    /// <summary>Of the settings' Secret.</summary>
    const string Annotation = "gossip.dev/exclude-volumes";

    const string IgnoreAnnotation = "gossip.dev/ignore-exclude-label";

    /// <summary>Whether volumes with the <see cref="Label"/> are saved all the same. Null in a request that keeps the setting.</summary>
    public bool? IgnoresLabel { get; init; }

    public static VolumeExclusions Of(ClusterView view)
    {
        var settings = view.ObjectIndex.Find(BackupSchedule.Settings);
        if (JsonTexts.TryParse(settings?[Fields.Annotations] ?? default) is not { } annotations) return new VolumeExclusions([]);
        var claims = (JsonTexts.Text(annotations, Annotation) ?? "").Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return new VolumeExclusions(claims) { IgnoresLabel = JsonTexts.Text(annotations, IgnoreAnnotation) == "true" };
    }

    /// <param name="leftOut">An item of <see cref="BackupIndex.LeftOut"/>.</param>
    public static string WarningOf(string leftOut) =>
        $"the backup lacks {leftOut}{(leftOut.EndsWith(Label, StringComparison.Ordinal) ? "; --ignore-exclude-label includes it" : "")}";

    public bool Contains(string claim) => Claims.Contains(claim) || Claims.Contains($"{claim.Split('/')[0]}/*");

    /// <summary>These, with the options of one backup.</summary>
    public VolumeExclusions With(VolumeExclusions added) =>
        new([.. Claims, .. added.Claims]) { IgnoresLabel = added.IgnoresLabel ?? IgnoresLabel };

    public ObjectField ToField()
    {
        var annotations = new JsonObject { [Annotation] = string.Join(' ', Claims) };
        if (IgnoresLabel == true) annotations[IgnoreAnnotation] = "true";
        return new ObjectField(Fields.Annotations, Encoding.UTF8.GetBytes(annotations.ToJsonString()));
    }
}
