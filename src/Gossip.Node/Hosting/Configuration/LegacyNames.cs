using System.Text.Json;
using Gossip.Core.Ports;

namespace Gossip.Node.Configuration;

/// <summary>The names of <see cref="LegacyBehaviors"/> in flags and configuration.</summary>
static class LegacyNames
{
    static readonly LegacyBehaviors[] All = [.. Enum.GetValues<LegacyBehaviors>().Where(behavior => behavior != LegacyBehaviors.None)];

    /// <summary>Adds the behaviour that is named as shared-images or as SharedImages.</summary>
    /// <returns>What is wrong with the name, or null.</returns>
    public static string? Add(GossipOptions options, string name)
    {
        var joined = name.Replace("-", "", StringComparison.Ordinal);
        var found = Array.Find(All, behavior => behavior.ToString().Equals(joined, StringComparison.OrdinalIgnoreCase));
        options.Legacy |= found;
        return found != LegacyBehaviors.None ? null : $"'{name}' is unknown; use {string.Join(", ", All.Select(Of))}";
    }

    static string Of(LegacyBehaviors behavior) => JsonNamingPolicy.KebabCaseLower.ConvertName(behavior.ToString());
}
