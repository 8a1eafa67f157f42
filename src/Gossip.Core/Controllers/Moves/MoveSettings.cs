using System.Text.Json;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;

namespace Gossip.Core.Moves;

/// <summary>Which pods may move without asking for it.</summary>
enum MovePolicy : byte
{
    None,

    /// <summary>Replicas that have a ready sibling.</summary>
    Replicas,

    /// <summary>All that can run beside their replacement.</summary>
    All,
}

/// <summary>The ConfigMaps through which operators steer the mover.</summary>
static class MoveSettings
{
    public const string Key = "pods", Field = "data." + Key;

    /// <summary>A key that marks the setting as the default of a new cluster, which nobody has chosen.</summary>
    public const string IsDefault = "isDefault";

    /// <summary>Its key has <c>none</c>, <c>replicas</c> or <c>all</c>.</summary>
    public static readonly ObjectName Policy = new(ConfigMapKind.Kind, "kube-system", "gossip-rebalance");

    /// <summary>Its key has the uids of pods that are to move once, with commas between them.</summary>
    public static readonly ObjectName Request = new(ConfigMapKind.Kind, "kube-system", "gossip-rebalance-request");

    /// <summary>A request is ignored after so long.</summary>
    public static readonly TimeSpan RequestLife = TimeSpan.FromMinutes(15);

    /// <summary>Null for an unknown word, under which nothing moves.</summary>
    public static MovePolicy? Parse(string word) => word switch
    {
        "" or "none" => MovePolicy.None,
        "replicas" => MovePolicy.Replicas,
        "all" => MovePolicy.All,
        _ => null,
    };

    /// <summary>The text of the key's JSON value; empty for none.</summary>
    public static string TextOf(ReadOnlyMemory<byte> json) =>
        !json.IsEmpty && JsonTexts.TryParse(json) is { ValueKind: JsonValueKind.String } text ? text.GetString()!.Trim() : "";
}
