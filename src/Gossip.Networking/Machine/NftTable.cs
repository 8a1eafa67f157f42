using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;

namespace Gossip.Networking.Machine;

/// <summary>What one table of nftables does, read from the structure that <c>nft -j</c> prints: see libnftables-json(5).</summary>
sealed class NftTable
{
    readonly List<JsonNode> entries;

    public NftTable(string json)
    {
        Json = json;
        entries = Parse(json);
    }

    public string Json { get; }

    /// <summary>Whether a rule or policy drops or rejects packets. A table that cannot be read may do so.</summary>
    public bool MayBlock => entries.Count == 0 || entries.Exists(entry => Is(entry["chain"]?["policy"], "drop")) || Parts.Any(part =>
        part.ContainsKey("drop") || part.ContainsKey("reject") || Is((part["xt"] as JsonObject)?["name"], "REJECT"));

    /// <summary>Each rule's statements.</summary>
    IEnumerable<JsonArray> Rules => entries.Select(entry => entry["rule"]?["expr"]).OfType<JsonArray>();

    /// <summary>The statements and expressions of all rules, at any depth.</summary>
    IEnumerable<JsonObject> Parts => Rules.SelectMany(Descend);

    public static async Task<NftTable> ReadAsync(SystemTool nft, string family, string name)
    {
        // Without counters and the elements of sets, which keep changing.
        var (json, _) = await nft.RunAsync(["-j", "-s", "-t", "list", "table", family, name]).ConfigureAwait(false);
        return new NftTable(json);
    }

    /// <summary>Whether a rule matches exactly this range of addresses.</summary>
    public bool Names(Ipv4Range range) =>
        Parts.Any(part => part["prefix"] is JsonObject prefix && $"{prefix["addr"]}/{prefix["len"]}" == range.ToString());

    /// <summary>Whether a rule tests this bit of a packet's mark.</summary>
    public bool TestsMark(int bit) =>
        Parts.Any(part => part["&"] is JsonArray and [JsonObject left, var mask] && Is(left["meta"]?["key"], "mark") && Covers(mask, bit));

    /// <summary>Whether a rule accepts the port, alone, in a list or in a range.</summary>
    public bool Accepts(int port, string protocol) => Rules.Any(rule =>
    {
        List<JsonObject> statements = [.. rule.OfType<JsonObject>()];
        var matches = statements.Select(statement => statement["match"]).OfType<JsonObject>()
            .Where(match => Is(match["op"], "==") || Is(match["op"], "in")).ToList();
        return statements.Exists(statement => statement.ContainsKey("accept"))
            && matches.Exists(match => IsPortOf(match["left"] as JsonObject, protocol) && Covers(match["right"], port))
            && !matches.Exists(match => ExcludesProtocol(match, protocol));
    });

    /// <summary>The protocol <c>th</c> is any transport header.</summary>
    static bool IsPortOf(JsonObject? left, string protocol) =>
        left?["payload"] is JsonObject payload && Is(payload["field"], "dport")
        && (Is(payload["protocol"], protocol) || Is(payload["protocol"], "th"));

    static bool ExcludesProtocol(JsonObject match, string protocol) =>
        Is((match["left"] as JsonObject)?["meta"]?["key"], "l4proto") && !Elements(match["right"]).Any(one => Is(one, protocol));

    static bool Covers(JsonNode? value, int number) => Elements(value).Any(one => (one as JsonObject)?["range"] is JsonArray ends
        ? NumberOf(ends[0]) <= number && number <= NumberOf(ends[1])
        : NumberOf(one) == number);

    /// <summary>Of an anonymous set; any other value stands for itself. An element with a comment is wrapped.</summary>
    static IEnumerable<JsonNode?> Elements(JsonNode? value) => (value as JsonObject)?["set"] is JsonArray set
        ? set.Select(one => (one as JsonObject)?["elem"]?["val"] ?? one)
        : [value];

    static int? NumberOf(JsonNode? node) => node is JsonValue value && value.TryGetValue(out int number) ? number : null;

    static bool Is(JsonNode? node, string text) => node is JsonValue && node.ToString() == text;

    static IEnumerable<JsonObject> Descend(JsonNode? node) => node switch
    {
        JsonArray items => items.SelectMany(Descend),
        JsonObject fields => fields.SelectMany(field => Descend(field.Value)).Prepend(fields),
        _ => [],
    };

    static List<JsonNode> Parse(string json)
    {
        try
        {
            return [.. (JsonNode.Parse(json)?["nftables"] as JsonArray ?? []).OfType<JsonNode>()];
        }
        catch (JsonException)
        {
            return []; // The table went away meanwhile, or has a statement that this nft cannot write as JSON.
        }
    }
}
