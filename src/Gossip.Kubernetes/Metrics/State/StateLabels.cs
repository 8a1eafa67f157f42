using System.Text;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;
using Gossip.Node.Metrics;

namespace Gossip.Kubernetes.Metrics.State;

/// <summary>A label with a fixed set of values, such as a phase. Each has a series: 1 for the current one, else 0.</summary>
sealed class StateSet(string label, params string[] values)
{
    public static readonly string[] Truth = ["true", "false", "unknown"];

    readonly byte[][] encoded = [.. values.Select(value => MetricsText.Encode((label, value)))];

    public void Write(MetricsText text, ReadOnlySpan<byte> labels, string current, ReadOnlySpan<byte> more = default)
    {
        for (var i = 0; i < encoded.Length; i++)
            text.Series(labels, more).With(encoded[i]).Value(values[i].Equals(current, StringComparison.OrdinalIgnoreCase));
    }

    public void Write(MetricsText text, ReadOnlySpan<byte> labels, int current)
    {
        for (var i = 0; i < encoded.Length; i++) text.Series(labels, encoded[i]).Value(i == current);
    }
}

/// <summary>Parts of objects as labels, spelled as kube-state-metrics spells them.</summary>
static class StateLabels
{
    /// <summary>Keys such as <c>a.b</c> and <c>a_b</c> get one name, and Prometheus rejects a scrape with a label twice.</summary>
    public static byte[] Of(IEnumerable<KeyValuePair<string, string>> labels)
    {
        (string Name, string Value)[] named = [.. labels.Select(label => (NameOf(label.Key, "label_"), label.Value))];
        var names = new HashSet<string>(named.Length, StringComparer.Ordinal);
        return MetricsText.Encode(Array.TrueForAll(named, label => names.Add(label.Name)) ? named : Numbered(named));
    }

    static (string, string)[] Numbered((string Name, string Value)[] labels) =>
    [
        .. labels.GroupBy(label => label.Name)
            .SelectMany(same => same.Select((label, i) => same.Count() == 1 ? label : (Name: $"{same.Key}_conflict{i + 1}", label.Value)))
            .DistinctBy(label => label.Name),
    ];

    /// <summary>The controller among the owner references, or else the first.</summary>
    public static JsonNode? OwnerIn(JsonNode? references) =>
        (references as JsonArray)?.OrderByDescending(IsController).FirstOrDefault();

    public static byte[] OfOwner(JsonNode? owner) => MetricsText.Encode(
        ("owner_kind", owner.Below("kind").AsText()), ("owner_name", owner.Below("name").AsText()),
        ("owner_is_controller", owner is null ? "" : IsController(owner) ? "true" : "false"));

    /// <summary>A sample for each resource of which there is any.</summary>
    public static void WriteAmounts(MetricsText text, in Resources amounts, byte[] labels, byte[] container, byte[] node)
    {
        if (amounts.Cpu.Value > 0) Series().With("resource=\"cpu\",unit=\"core\""u8).Thousandths(amounts.Cpu.Value);
        if (amounts.Memory.Value > 0) Series().With("resource=\"memory\",unit=\"byte\""u8).Value(amounts.Memory.Value);
        if (amounts.Disk.Value > 0) Series().With("resource=\"ephemeral_storage\",unit=\"byte\""u8).Value(amounts.Disk.Value);
        if (amounts.Extended.IsDefaultOrEmpty) return;
        foreach (var extended in amounts.Extended.DistinctBy(one => NameOf(one.Name)))
            Series().Label("resource", NameOf(extended.Name)).Label("unit", "integer").Value(extended.Count);

        MetricsText Series() => text.Series(labels, container).With(node);
    }

    /// <summary>In snake case, with an underscore for all but letters and digits.</summary>
    public static string NameOf(string key, string prefix = "")
    {
        var name = new StringBuilder(prefix, prefix.Length + key.Length + 4);
        for (var i = 0; i < key.Length; i++)
        {
            if (i > 0 && char.IsAsciiLetterUpper(key[i]) && (char.IsAsciiLetterLower(key[i - 1]) || char.IsAsciiDigit(key[i - 1])))
                name.Append('_');
            name.Append(char.IsAsciiLetterOrDigit(key[i]) ? char.ToLowerInvariant(key[i]) : '_');
        }
        return name.ToString();
    }

    static bool IsController(JsonNode? owner) => owner.Below("controller")?.GetValueKind() == System.Text.Json.JsonValueKind.True;
}
