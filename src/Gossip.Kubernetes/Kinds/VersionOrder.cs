using System.Globalization;
using System.Text.RegularExpressions;

namespace Gossip.Kubernetes.Kinds;

/// <summary>Kubernetes' order of API versions: v2, v1, v2beta1, v1beta2, v1beta1, v1alpha1, and then other names alphabetically.</summary>
static partial class VersionOrder
{
    public static readonly Comparer<string> PreferredFirst = Comparer<string>.Create((one, other) =>
        RankOf(other).CompareTo(RankOf(one)) is not 0 and var order ? order : string.CompareOrdinal(one, other));

    static (int Stability, int Major, int Minor) RankOf(string version)
    {
        if (Pattern().Match(version) is not { Success: true, Groups: var parts }) return default;
        return (parts[2].Value switch { "alpha" => 1, "beta" => 2, _ => 3 }, Number(parts[1]), Number(parts[3]));

        static int Number(Group part) => part.Success ? int.Parse(part.ValueSpan, CultureInfo.InvariantCulture) : 0;
    }

    [GeneratedRegex("^v([0-9]{1,9})(?:(alpha|beta)([0-9]{1,9}))?$")]
    private static partial Regex Pattern();
}
