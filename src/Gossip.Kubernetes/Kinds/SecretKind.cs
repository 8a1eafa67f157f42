using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using k8s.Models;
using TokenSecret = Gossip.Core.Kinds.TokenSecret;

namespace Gossip.Kubernetes.Kinds;

/// <summary>Secrets: their tables count keys and show no value.</summary>
sealed class SecretKind : ServedKind
{
    public static readonly SecretKind Instance = new()
    {
        Kind = "Secret",
        Plural = "secrets",
        Singular = "secret",
        Model = typeof(V1Secret),
    };

    public override IReadOnlyList<ManifestRule> Rules { get; } = [new SecretDataRule(), new SecretTypeRule()];

    public override IReadOnlyList<SelectableField> SelectableFields { get; } = ["type"];

    public override IReadOnlyList<Column> Columns { get; } =
    [
        Column.OfName,
        new("Type", (secret, _) => secret["type"].AsText()),
        new("Data", (secret, _) => Cells.Count(secret["data"]), Type: "integer"),
        Column.OfAge,
    ];

    public static string TypeOf(JsonObject secret) => secret["type"].AsText() is { Length: > 0 } type ? type : "Opaque";

    /// <summary>Helm begins each revision of a release by creating its record.</summary>
    public override bool IsMadeOnce(JsonObject root) => TypeOf(root) == "helm.sh/release.v1";

    public override JsonObject Normalize(JsonObject root) => NormalForms.OfSecret(root);

    /// <summary>The token Secrets of a service account.</summary>
    public static IEnumerable<ObjectView> TokensOf(ObjectName account, ClusterIndex cluster) =>
        cluster.View.ObjectIndex.OfKind(Instance.Kind, account.Namespace).Where(held => ShownToken.AccountOf(held) == account.Name);

    public override IEnumerable<ObjectName>? Changed(ClusterChange change) => change.RotatesKeys ? null : change.Names(Kind).Concat(
        change.Names(Core.Kinds.ServiceAccountKind.Kind).SelectMany(account => TokensOf(account, change.After)).Select(held => held.Name));

    protected override ulong? StampOf(ObjectView held, ClusterIndex cluster) =>
        ShownToken.AccountOf(held) is null ? base.StampOf(held, cluster) : null;

    protected override JsonObject Show(ObjectView held, ClusterIndex cluster) => ShownToken.AddTo(base.Show(held, cluster), held, cluster);

    public override bool TakeOutShown(JsonObject root, ClusterIndex cluster) =>
        TypeOf(root) == TokenSecret.Type && ShownToken.RemoveFrom(root);

    /// <summary>The right to create Secrets must not be enough to get any account's token.</summary>
    public override JsonObject AsCreated(JsonObject shown)
    {
        if (TypeOf(shown) == TokenSecret.Type) ShownToken.RemoveFrom(shown);
        return shown;
    }

    public override IEnumerable<ForbiddenChange> ForbiddenChanges(JsonObject present, JsonObject wanted)
    {
        if (TypeOf(present) != TypeOf(wanted))
            yield return new ForbiddenChange("type", FaultReason.Forbidden, $"Invalid value: \"{TypeOf(wanted)}\": field is immutable");
        foreach (var change in ImmutableData.Changes(present, wanted)) yield return change;
    }
}
