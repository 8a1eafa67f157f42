using Gossip.Core.Templates;
using Gossip.Core.Wire;

namespace Gossip.Node.Workloads;

/// <summary>The name of an app's own resource. Kubernetes needs a domain in it, so a name without one gets <see cref="Domain"/>.</summary>
static class ResourceName
{
    public const string Domain = "app.gossip.dev/";

    static readonly string[] BuiltIn = ["cpu", "memory", "disk", "ephemeral-storage", "pods"];

    public static string InFull(string name) => name.Contains('/', StringComparison.Ordinal) ? name : Domain + name;

    /// <summary>Null if so much of it can be requested.</summary>
    public static string? RequestError(string? name, long amount)
    {
        if (BuiltIn.Contains(name, StringComparer.OrdinalIgnoreCase))
            return $"'{name}' is a built-in resource; use the parameters cpu and memory, or the option Resources";
        if (name is null || name.Length > Limits.Name || !NameGrammar.IsLabelKey(InFull(name)))
            return $"'{name}' is not a resource name, such as licence or example.com/licence";
        var isInRange = amount is >= 0 and <= Resources.Greatest;
        return isInRange ? null : FormattableString.Invariant($"{amount} of {name} is not an amount; use 0 to 2^53");
    }

    /// <summary>Null if so much of it can be offered.</summary>
    public static string? OfferError(string? name, long amount)
    {
        if (RequestError(name, amount) is { } error) return error;
        var isDevice = name!.StartsWith("gossip.dev/", StringComparison.Ordinal) && name != Resources.Bandwidth;
        return isDevice ? $"'{name}' is reserved for devices; declare them in the option Resources, or use another name" : null;
    }
}
