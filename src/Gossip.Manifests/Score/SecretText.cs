using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Score;

/// <summary>
/// A conversion never sees a password. In its place, a text holds the Secret's name and key between NUL characters, which no
/// document may contain. A container gets the value from its node.
/// </summary>
static partial class SecretText
{
    public static string Of(string secret, string key) => $"\0{secret}\0{key}\0";

    public static bool IsIn(string text) => text.Contains('\0', StringComparison.Ordinal);

    /// <summary>A text's references and what is between them, in order.</summary>
    public static IEnumerable<string> Split(string text) => Separator().Split(text).Where(part => part.Length > 0);

    /// <summary>Null unless the text is one reference and nothing else.</summary>
    public static (string Secret, string Key)? Whole(string text) =>
        text.Split('\0') is ["", var secret, var key, ""] ? (secret, key) : null;

    /// <summary>Keeps the node from expanding <c>$(NAME)</c> and <c>$$</c> in a variable or an argument.</summary>
    public static string Escape(string text) => ActiveDollar().Replace(text, "$$$$");

    /// <summary>Turns the references in a container's variables and arguments into <c>secretKeyRef</c>s.</summary>
    public static void Bind(JsonObject container)
    {
        var helpers = new SortedDictionary<string, JsonObject>(StringComparer.Ordinal);
        foreach (var variable in (container["env"] as JsonArray ?? []).OfType<JsonObject>())
        {
            var text = variable["value"].AsText();
            if (Whole(text) is var (secret, key))
            {
                variable.Remove("value");
                variable["valueFrom"] = Source(secret, key);
            }
            else if (IsIn(text)) variable["value"] = Compose(text);
        }
        foreach (var words in new[] { container["command"], container["args"] }.OfType<JsonArray>())
            for (var i = 0; i < words.Count; i++)
                if (IsIn(words[i].AsText())) words[i] = Compose(words[i].AsText());
        // A variable can refer only to those before it.
        if (helpers.Count > 0 && (container["env"] ??= new JsonArray()) is JsonArray variables)
            foreach (var (name, source) in helpers.Reverse())
                variables.Insert(0, new JsonObject { ["name"] = name, ["valueFrom"] = source });

        string Compose(string text) => Reference().Replace(text, match =>
        {
            var source = Source(match.Groups[1].Value, match.Groups[2].Value);
            var name = $"GOSSIP_SECRET_{ObjectMeta.HashOf(source)[..8].ToUpperInvariant()}";
            helpers[name] = source;
            return $"$({name})";
        });
    }

    static JsonObject Source(string secret, string key) => new() { ["secretKeyRef"] = new JsonObject { ["name"] = secret, ["key"] = key } };

    [GeneratedRegex(@"\$(?=[$(\x00]|\z)")]
    private static partial Regex ActiveDollar();

    [GeneratedRegex(@"\x00([^\x00]*)\x00([^\x00]*)\x00")]
    private static partial Regex Reference();

    [GeneratedRegex(@"(\x00[^\x00]*\x00[^\x00]*\x00)")]
    private static partial Regex Separator();
}
