using System.Collections.Immutable;
using System.Globalization;

namespace Gossip.Core.Templates;

/// <summary>What a container without probes must show before it is ready: <c>80,443</c>, or <c>optional:80,443</c>, or no port.</summary>
/// <param name="AreOptional">The container may well not listen at all, like a worker that has the image of a server.</param>
sealed record StartCheckTerms(ImmutableArray<ushort> Ports, bool AreOptional)
{
    /// <summary>An annotation's key is this and a container's name.</summary>
    public const string Prefix = "start-check.gossip.dev/";

    /// <summary>They are tried in turn, so more would delay the start.</summary>
    public const int MaxPorts = 16;

    const string Optional = "optional:";

    /// <summary>Null if the container has no such annotation, or an invalid one.</summary>
    public static StartCheckTerms? Of(Labels annotations, string container) =>
        annotations[Prefix + container] is { } text ? Read(text) : null;

    public static void Check(Labels annotations, TemplateFaults faults)
    {
        foreach (var (key, text) in annotations)
            if (key.StartsWith(Prefix, StringComparison.Ordinal) && Read(text) is null)
                faults.Refuse($"metadata.annotations[{key}]", $"is not a list of at most {MaxPorts} ports, such as 80,443 or optional:80");
    }

    public override string ToString() => (AreOptional && !Ports.IsEmpty ? Optional : "") + string.Join(',', Ports);

    static StartCheckTerms? Read(string text)
    {
        var areOptional = text.StartsWith(Optional, StringComparison.Ordinal);
        ImmutableArray<ushort> ports =
        [
            .. ContainerAnnotations.Split(areOptional ? text[Optional.Length..] : text)
                .Select(port => ushort.TryParse(port, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : default),
        ];
        return ports.Length <= MaxPorts && !ports.Contains(0) ? new StartCheckTerms(ports, areOptional) : null;
    }
}
