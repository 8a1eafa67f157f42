using System.Text.Json;

namespace Gossip.Networking.Rules;

/// <summary>What nft lists of the table <c>gossip</c>, as far as a <see cref="RuleSet"/> can be compared with it.</summary>
static class ReadRules
{
    /// <summary>The fixed part has so many rules.</summary>
    const int FixedRules = 68;

    /// <summary>Whether the machine has these rules and no others of ours.</summary>
    /// <param name="json">Of <c>nft -j list table ip gossip</c>; empty when there is no such table.</param>
    public static bool Match(string json, RuleSet wanted)
    {
        if (json.Length == 0) return false;
        try
        {
            using var read = JsonDocument.Parse(json);
            return Match(read.RootElement.GetProperty("nftables"), wanted);
        }
        catch (Exception unknown) when (unknown is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            return false; // somebody else's table of our name
        }
    }

    static bool Match(JsonElement items, RuleSet wanted)
    {
        int fixedRules = 0, elements = 0;
        var read = new Dictionary<string, int>(StringComparer.Ordinal); // how many rules of each chain
        foreach (var item in items.EnumerateArray())
        {
            if (item.TryGetProperty("rule", out var rule))
            {
                var chain = rule.GetProperty("chain").GetString()!;
                if (!RuleSet.IsPlanned(chain))
                {
                    fixedRules++;
                    continue;
                }
                var place = read.GetValueOrDefault(chain);
                read[chain] = place + 1;
                var note = rule.TryGetProperty("comment", out var comment) ? comment.GetString()! : "";
                if (!wanted.Chains.TryGetValue(chain, out var expected) || place >= expected.Length) return false;
                if (note.Length < 16 || RuleSet.HashOf(expected[place]) != note[..16]) return false;
            }
            else if ((item.TryGetProperty("map", out var set) || item.TryGetProperty("set", out set))
                && set.TryGetProperty("elem", out var list) && !Affinity.IsSet(set.GetProperty("name").GetString()!))
            {
                if (!wanted.Elements.TryGetValue(set.GetProperty("name").GetString()!, out var expected)) return false;
                foreach (var element in list.EnumerateArray())
                {
                    elements++;
                    var (key, chain) = Read(element);
                    if (!expected.TryGetValue(key, out var leads) || leads != chain) return false;
                }
            }
        }
        return fixedRules == FixedRules && wanted.Chains.All(chain => read.GetValueOrDefault(chain.Key) == chain.Value.Length)
            && elements == wanted.Elements.Values.Sum(set => set.Count);
    }

    /// <summary>
    /// Of a map <c>[key, {"goto": {"target": chain}}]</c>, of a set the key: <c>{"concat": [...]}</c>, or a text where it has one part.
    /// </summary>
    static (string Key, string Chain) Read(JsonElement element)
    {
        var isPair = element.ValueKind == JsonValueKind.Array;
        var key = isPair ? element[0] : element;
        var text = key.ValueKind is JsonValueKind.String or JsonValueKind.Number
            ? key.ToString()
            : string.Join(" . ", key.GetProperty("concat").EnumerateArray().Select(part => part.ToString()));
        return (text, isPair ? element[1].GetProperty("goto").GetProperty("target").GetString()! : "");
    }
}
