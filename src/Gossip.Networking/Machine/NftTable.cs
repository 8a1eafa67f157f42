using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;

namespace Gossip.Networking.Machine;

/// <summary>What one table of nftables does, read from the structure that <c>nft -j</c> prints: see libnftables-json(5).</summary>
sealed class NftTable
{
    readonly List<JsonNode> entries;

    /// <summary>The named sets of ports, with their elements.</summary>
    readonly List<JsonNode> portSets = [];

    public NftTable(string json)
    {
        entries = Parse(json);
        // Named counters and quotas are listed with their values, even by nft -s.
        var deciding = entries.Where(entry => (entry["table"] ?? entry["chain"] ?? entry["rule"]) is not null);
        Fingerprint = entries.Count == 0 ? json : string.Concat(deciding.Select(entry => entry.ToJsonString()));
    }

    /// <summary>Changes with the chains and rules, but not with traffic.</summary>
    public string Fingerprint { get; }

    /// <summary>Whether a rule or policy drops or rejects packets. A table that cannot be read may do so.</summary>
    public bool MayBlock => entries.Count == 0 || entries.Exists(entry => Is(entry["chain"]?["policy"], "drop")) || Parts.Any(part =>
        part.ContainsKey("drop") || part.ContainsKey("reject") || Is((part["xt"] as JsonObject)?["name"], "REJECT"));

    /// <summary>Each rule's statements.</summary>
    IEnumerable<JsonArray> Rules => entries.Select(entry => entry["rule"]?["expr"]).OfType<JsonArray>();

    /// <summary>The statements and expressions of all rules, at any depth.</summary>
    IEnumerable<JsonObject> Parts => Rules.SelectMany(Descend);

    public static async Task<NftTable> ReadAsync(SystemTool nft, string family, string name)
    {
        // The elements of sets are left out, because a list of banned addresses can be huge.
        var (json, _) = await nft.RunAsync(["-j", "-s", "-t", "list", "table", family, name]).ConfigureAwait(false);
        var table = new NftTable(json);
        foreach (var entry in table.entries)
        {
            if (entry["set"] is not { } set || !Is(set["type"], "inet_service")) continue;
            var (listed, _) = await nft.RunAsync(["-j", "list", "set", family, name, $"{set["name"]}"]).ConfigureAwait(false);
            table.portSets.AddRange(Parse(listed).Select(one => one["set"]).OfType<JsonNode>());
        }
        return table;
    }

    /// <summary>Whether a rule matches exactly this range of addresses.</summary>
    public bool Names(Ipv4Range range) =>
        Parts.Any(part => part["prefix"] is JsonObject prefix && $"{prefix["addr"]}/{prefix["len"]}" == range.ToString());

    /// <summary>Whether a rule tests this bit of a packet's mark.</summary>
    public bool TestsMark(int bit) =>
        Parts.Any(part => part["&"] is JsonArray and [JsonObject left, var mask] && Is(left["meta"]?["key"], "mark") && Covers(mask, bit));

    /// <summary>Whether a rule accepts the port, alone, in a set or in a range.</summary>
    public bool Accepts(int port, string protocol) => Rules.Any(rule =>
    {
        List<JsonObject> statements = [.. rule.OfType<JsonObject>()];
        var matches = statements.Select(statement => statement["match"]).OfType<JsonObject>()
            .Where(match => Is(match["op"], "==") || Is(match["op"], "in")).ToList();
        return statements.Exists(statement => statement.ContainsKey("accept"))
            && matches.Exists(match => IsPortOf(match["left"] as JsonObject, protocol) && Covers(Resolve(match["right"]), port))
            && !matches.Exists(match => ExcludesProtocol(match, protocol));
    });

    /// <summary>The elements of the set that <c>@name</c> means; any other value stands for itself.</summary>
    JsonNode? Resolve(JsonNode? value) => portSets.Find(set => Is(value, $"@{set["name"]}"))?["elem"] ?? value;

    /// <summary>The protocol <c>th</c> is any transport header.</summary>
    static bool IsPortOf(JsonObject? left, string protocol) =>
        left?["payload"] is JsonObject payload && Is(payload["field"], "dport")
        && (Is(payload["protocol"], protocol) || Is(payload["protocol"], "th"));

    static bool ExcludesProtocol(JsonObject match, string protocol) =>
        Is((match["left"] as JsonObject)?["meta"]?["key"], "l4proto") && !Elements(match["right"]).Any(one => Is(one, protocol));

    static bool Covers(JsonNode? value, int number) => Elements(value).Any(one => (one as JsonObject)?["range"] is JsonArray ends
        ? NumberOf(ends[0]) <= number && number <= NumberOf(ends[1])
        : NumberOf(one) == number);

    /// <summary>Of a set; any other value stands for itself. An element with a comment is wrapped.</summary>
    static IEnumerable<JsonNode?> Elements(JsonNode? value) => ((value as JsonObject)?["set"] ?? value) is JsonArray set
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
