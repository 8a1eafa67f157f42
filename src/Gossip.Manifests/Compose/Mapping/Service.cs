using System.Text.Json.Nodes;
using Gossip.Formats.Compose.Model;
using static Gossip.Formats.Compose.Mapping.Json;

namespace Gossip.Formats.Compose.Mapping;

/// <summary>A service of the resolved project.</summary>
/// <param name="Key">Its name in the file.</param>
/// <param name="Name">The name of its workload and its Service.</param>
sealed record Service(string Key, string Name, string Application, Entry Entry, Project Project)
{
    public const string Completed = "service_completed_successfully";

    public Entry this[string key] => Entry[key];

    public Entry Deploy => Entry["deploy"];

    public Entry Replicas => Deploy["replicas"].Or(Entry["scale"]);

    public bool IsGlobal => Deploy["mode"].Text == "global";

    public bool UsesHostNetwork => Entry["network_mode"].Text == "host";

    public Entry Restart => Deploy["restart_policy"]["condition"].Or(Entry["restart"]);

    public bool NeverRestarts => Restart.Text is "no" or "none";

    /// <summary>Compose has no word for a one-off task, and most servers leave <c>restart</c> at its default of "no".</summary>
    public bool IsJob => Deploy["mode"].Text == "replicated-job" || Conditions.Contains(Completed)
        || NeverRestarts && !MayBeServer;

    public bool MayBeServer => IsGlobal || Conditions.Any() || Entry["ports"].IsSet || Entry["expose"].IsSet || Entry["healthcheck"].IsSet
        || Entry[ComposeKeys.Sites].IsSet;

    public bool HasReplicas => Replicas.Number > 1;

    public IReadOnlyList<Entry> Constraints => Deploy["placement"]["constraints"].Items;

    /// <summary>Whether its pods are not free to move between nodes.</summary>
    public bool IsPinned => IsGlobal || NamesItsNode || RequiredKeys.Any(key => key.StartsWith("node.labels.", StringComparison.Ordinal));

    public bool NamesItsNode => RequiredKeys.Contains("node.hostname");

    IEnumerable<string> RequiredKeys => Constraints.Select(each => each.Text!.Split("==", StringSplitOptions.TrimEntries))
        .Where(sides => sides.Length == 2).Select(sides => sides[0]);

    IEnumerable<string> Conditions =>
        Project.Services.Fields.Values.Select(other => other["depends_on"][Key]["condition"].Text).OfType<string>();

    public (string Key, string? Value)[] Labels => [("app.kubernetes.io/name", Name), ("app.kubernetes.io/part-of", Application)];

    public JsonObject Selector() => Map(("matchLabels", TextMap(Labels)))!;
}
